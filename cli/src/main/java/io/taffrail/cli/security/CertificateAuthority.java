// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.security;

import com.google.common.collect.Comparators;
import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Issues and renews the certificates of a cluster's nodes and clients. They have P-256 keys, and
 * the extensions that strict clients such as Python 3.13 require.
 */
public record CertificateAuthority(X509Certificate certificate, PrivateKey key) {
    public static final Duration VALIDITY = Duration.ofDays(3650);

    /** Names of this machine, which the certificate of a node always has. */
    public static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

    /** Margin for machines whose clocks are behind. */
    private static final Duration BACKDATING = Duration.ofHours(1);

    /** Creates an authority, whose name ends with a random part so that two never have the same. */
    public static CertificateAuthority create(String name) throws IOException {
        KeyPair keys = newKeys();
        X500Name subject = subject(name + " " + UUID.randomUUID());
        try {
            X509v3CertificateBuilder own =
                    draft(subject, subject, keys.getPublic(), Instant.now().plus(VALIDITY))
                            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                            .addExtension(
                                    Extension.keyUsage,
                                    true,
                                    new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            return new CertificateAuthority(sign(own, keys.getPrivate()), keys.getPrivate());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw cannotSign(e);
        }
    }

    /**
     * Issues a certificate for clients, which ends with this authority at the latest.
     *
     * @param hosts names and addresses for which it is valid as a server too; may be empty
     */
    public X509Certificate issue(
            String commonName, PublicKey own, List<String> hosts, Duration validity)
            throws IOException {
        return issue(subject(commonName), own, hosts, validity);
    }

    /** Issues a certificate with the subject and the key of another one. */
    X509Certificate renew(X509Certificate former, List<String> hosts, Duration validity)
            throws IOException {
        return issue(subjectOf(former), former.getPublicKey(), hosts, validity);
    }

    private static X500Name subjectOf(X509Certificate certificate) {
        return X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    }

    private X509Certificate issue(
            X500Name subject, PublicKey own, List<String> hosts, Duration validity)
            throws IOException {
        Instant end =
                Comparators.min(
                        Instant.now().plus(validity), certificate.getNotAfter().toInstant());
        KeyPurposeId[] purposes =
                hosts.isEmpty()
                        ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                        : new KeyPurposeId[] {
                            KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                        };
        try {
            X509v3CertificateBuilder draft =
                    draft(subjectOf(certificate), subject, own, end)
                            .addExtension(
                                    Extension.authorityKeyIdentifier,
                                    false,
                                    new JcaX509ExtensionUtils()
                                            .createAuthorityKeyIdentifier(
                                                    certificate.getPublicKey()))
                            .addExtension(
                                    Extension.basicConstraints, true, new BasicConstraints(false))
                            .addExtension(
                                    Extension.keyUsage,
                                    true,
                                    new KeyUsage(KeyUsage.digitalSignature))
                            .addExtension(
                                    Extension.extendedKeyUsage,
                                    false,
                                    new ExtendedKeyUsage(purposes));
            if (!hosts.isEmpty()) {
                draft.addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(
                                hosts.stream()
                                        .map(CertificateAuthority::host)
                                        .toArray(GeneralName[]::new)));
            }
            return sign(draft, key);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw cannotSign(e);
        }
    }

    /** Returns whether this authority has signed a certificate. */
    boolean hasIssued(X509Certificate other) {
        try {
            other.verify(certificate.getPublicKey());
            return !other.equals(certificate);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    private static GeneralName host(String name) {
        return new GeneralName(
                InetAddresses.isInetAddress(name) ? GeneralName.iPAddress : GeneralName.dNSName,
                name);
    }

    private static X500Name subject(String commonName) {
        return new X500NameBuilder().addRDN(BCStyle.CN, new DERUTF8String(commonName)).build();
    }

    private static X509v3CertificateBuilder draft(
            X500Name issuer, X500Name subject, PublicKey own, Instant end)
            throws IOException, GeneralSecurityException {
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(127, new SecureRandom()),
                        Date.from(Instant.now().minus(BACKDATING)),
                        Date.from(end),
                        subject,
                        own)
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(own));
    }

    private static X509Certificate sign(X509v3CertificateBuilder draft, PrivateKey signer)
            throws GeneralSecurityException, OperatorCreationException {
        return new JcaX509CertificateConverter()
                .getCertificate(
                        draft.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer)));
    }

    private static IOException cannotSign(Exception cause) {
        return new IOException(
                "cannot sign a certificate with ECDSA: " + cause.getMessage(), cause);
    }

    public static KeyPair newKeys() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java has no elliptic curves", e);
        }
    }
}
