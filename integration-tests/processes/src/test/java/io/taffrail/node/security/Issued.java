// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Certificate with its keys, in forms that the development CA does not issue. */
record Issued(X509CertificateHolder certificate, KeyPair keys) {
    /** Starts a certificate with a P-256 key, for any use, that is valid for a day. */
    static Draft named(String commonName) {
        return new Draft(commonName);
    }

    /** Writes this key and the given certificates into one file, which is replaced at once. */
    Path writeWithChain(Path file, Issued... chain) throws IOException {
        StringBuilder text = new StringBuilder(pem("PRIVATE KEY", keys.getPrivate().getEncoded()));
        for (Issued each : chain) {
            text.append(pem("CERTIFICATE", each.certificate.getEncoded()));
        }
        return Files.move(
                Files.writeString(file.resolveSibling("unfinished"), text),
                file,
                StandardCopyOption.ATOMIC_MOVE);
    }

    Path write(Path file) throws IOException {
        return writeWithChain(file, this);
    }

    private static String pem(String label, byte[] content) {
        return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(content));
    }

    /** Certificate that is not signed yet. */
    static final class Draft {
        private final X500Name name;
        private final List<Extension> extensions = new ArrayList<>();
        private String curve = "secp256r1";
        private Instant expiry = Instant.now().plus(Duration.ofDays(1));

        private Draft(String commonName) {
            name = new X500Name("CN=" + commonName);
        }

        Draft curve(String other) {
            curve = other;
            return this;
        }

        Draft until(Instant other) {
            expiry = other;
            return this;
        }

        Draft authority() throws IOException {
            return with(Extension.basicConstraints, new BasicConstraints(true));
        }

        Draft onlyForServers() throws IOException {
            return with(
                    Extension.extendedKeyUsage,
                    new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
        }

        Draft hosts(String... hosts) throws IOException {
            return with(
                    Extension.subjectAlternativeName,
                    new GeneralNames(
                            Stream.of(hosts).map(Draft::host).toArray(GeneralName[]::new)));
        }

        private static GeneralName host(String host) {
            return new GeneralName(
                    host.matches("[0-9.]+") ? GeneralName.iPAddress : GeneralName.dNSName, host);
        }

        private Draft with(ASN1ObjectIdentifier id, ASN1Encodable value) throws IOException {
            extensions.add(Extension.create(id, false, value));
            return this;
        }

        Issued selfSigned() throws Exception {
            KeyPair own = newKeys();
            return sign(own, name, own);
        }

        Issued by(Issued authority) throws Exception {
            return sign(newKeys(), authority.certificate.getSubject(), authority.keys);
        }

        private KeyPair newKeys() throws GeneralSecurityException {
            if (curve.equals("Ed25519")) {
                return KeyPairGenerator.getInstance(curve).generateKeyPair();
            }
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec(curve));
            return generator.generateKeyPair();
        }

        private Issued sign(KeyPair own, X500Name issuer, KeyPair signing) throws Exception {
            var builder =
                    new JcaX509v3CertificateBuilder(
                            issuer,
                            new BigInteger(127, new SecureRandom()),
                            Date.from(Instant.now().minus(Duration.ofDays(1))),
                            Date.from(expiry),
                            name,
                            own.getPublic());
            for (Extension extension : extensions) {
                builder.addExtension(extension);
            }
            return new Issued(
                    builder.build(
                            new JcaContentSignerBuilder("SHA256withECDSA")
                                    .build(signing.getPrivate())),
                    own);
        }
    }
}
