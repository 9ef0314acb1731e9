// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import java.io.IOException;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * Holds the certificate chain and private key with which one side of a TLS connection proves who it
 * is, and checks that they belong together. Errors name the file and what is wrong with it.
 */
public final class TlsIdentity {
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA");
    private static final String USUAL_KEYS = "use RSA, or EC with P-256 or P-384";
    private static final String ANY_USAGE = "2.5.29.37.0";

    private final Pem file;
    private final List<X509Certificate> chain;
    private final PrivateKey key;

    private TlsIdentity(Pem file, List<X509Certificate> chain, PrivateKey key) {
        this.file = file;
        this.chain = chain;
        this.key = key;
    }

    /** Reads both from PEM files, and checks that they belong together. */
    public static TlsIdentity read(Path certificate, Path key) throws IOException {
        return of(Pem.read(certificate), Pem.read(key));
    }

    /** Parses both, and checks that they belong together. */
    public static TlsIdentity of(Pem certificate, Pem key) throws IOException {
        List<X509Certificate> chain = SecretFile.certificates(certificate);
        Optional<PrivateKey> own = keyOf(chain.get(0), key);
        if (own.isEmpty()) {
            throw new IOException(mismatch(certificate, chain, key));
        }
        requireOrder(certificate, chain);
        return new TlsIdentity(certificate, chain, own.get());
    }

    private static Optional<PrivateKey> keyOf(X509Certificate certificate, Pem file)
            throws IOException {
        PublicKey certified = certificate.getPublicKey();
        return SIGNATURES.containsKey(certified.getAlgorithm())
                ? SecretFile.key(file, certified).filter(key -> arePair(key, certified))
                : Optional.empty();
    }

    private static boolean arePair(PrivateKey key, PublicKey certified) {
        try {
            Signature signature = Signature.getInstance(SIGNATURES.get(certified.getAlgorithm()));
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(certified);
            return signature.verify(signed);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns why a key cannot be used with the first certificate. */
    private static String mismatch(Pem file, List<X509Certificate> chain, Pem key)
            throws IOException {
        for (X509Certificate other : chain.subList(1, chain.size())) {
            if (keyOf(other, key).isPresent()) {
                return "%s has the wrong order: %s must come first, because %s is its key"
                        .formatted(file, other.getSubjectX500Principal(), key);
            }
        }
        PublicKey certified = chain.get(0).getPublicKey();
        if (!isUsual(certified)) {
            return unusualKey(file, certified);
        }
        return SecretFile.key(key, certified).isEmpty()
                ? "%s is damaged, or is no %s key as %s needs it"
                        .formatted(key, certified.getAlgorithm(), file)
                : "%s is not the RSA or EC key of the certificate %s"
                        .formatted(key, chain.get(0).getSubjectX500Principal());
    }

    /** Checks what the JDK's key store would refuse without saying why. */
    private static void requireOrder(Pem file, List<X509Certificate> chain) throws IOException {
        for (int i = 1; i < chain.size(); i++) {
            X509Certificate before = chain.get(i - 1);
            X500Principal subject = chain.get(i).getSubjectX500Principal();
            if (chain.indexOf(chain.get(i)) < i) {
                throw new IOException(
                        "%s has the certificate %s twice: remove one".formatted(file, subject));
            }
            if (!before.getIssuerX500Principal().equals(subject)) {
                throw new IOException(
                        "%s is no chain: %s must be followed by its issuer %s, found %s"
                                .formatted(
                                        file,
                                        before.getSubjectX500Principal(),
                                        before.getIssuerX500Principal(),
                                        subject));
            }
        }
    }

    /** Returns a warning if BoringSSL, which most gRPC libraries use, refuses this type of key. */
    public Optional<String> keyWarning() {
        PublicKey certified = chain.get(0).getPublicKey();
        return isUsual(certified) ? Optional.empty() : Optional.of(unusualKey(file, certified));
    }

    private static boolean isUsual(PublicKey key) {
        return Set.of("RSA", "P-256", "P-384").contains(typeOf(key));
    }

    private static String typeOf(PublicKey key) {
        if (!(key instanceof ECPublicKey ec)) {
            return key.getAlgorithm();
        }
        try {
            AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
            curve.init(ec.getParams());
            String id = curve.getParameterSpec(ECGenParameterSpec.class).getName();
            return switch (id) {
                case "1.2.840.10045.3.1.7", "secp256r1" -> "P-256";
                case "1.3.132.0.34", "secp384r1" -> "P-384";
                case "1.3.132.0.35", "secp521r1" -> "P-521";
                default -> "EC with the curve " + id;
            };
        } catch (GeneralSecurityException e) {
            return "EC with an unknown curve";
        }
    }

    private static String unusualKey(Pem file, PublicKey key) {
        return "%s has a key of the type %s, which most nodes and clients refuse: %s"
                .formatted(file, typeOf(key), USUAL_KEYS);
    }

    /** Throws if servers would refuse this as the certificate of a client. */
    public void requireClientUsage() throws IOException {
        requireUsage("clients", "clientAuth", "1.3.6.1.5.5.7.3.2");
    }

    /** Throws if clients would refuse this as the certificate of a server. */
    public void requireServerUsage() throws IOException {
        requireUsage("servers", "serverAuth", "1.3.6.1.5.5.7.3.1");
    }

    private void requireUsage(String side, String name, String id) throws IOException {
        try {
            List<String> usages = chain.get(0).getExtendedKeyUsage();
            if (usages != null && !usages.contains(id) && !usages.contains(ANY_USAGE)) {
                throw new IOException(
                        "%s is not valid for %s: issue it with the extended key usage %s"
                                .formatted(file, side, name));
            }
        } catch (CertificateParsingException e) {
            throw new IOException(file + " has a damaged certificate: " + e.getMessage(), e);
        }
    }

    /** Returns the file of the certificate. */
    public Path file() {
        return Path.of(file.origin());
    }

    /** Returns the certificate, followed by those of intermediate CAs. */
    public X509Certificate[] chain() {
        return chain.toArray(X509Certificate[]::new);
    }

    public PrivateKey key() {
        return key;
    }
}
