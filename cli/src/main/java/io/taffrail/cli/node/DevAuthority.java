// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.client.Credentials;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.UUID;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Certificate authority for trying things out on this machine. Its own key is never stored. */
public final class DevAuthority {
    private static final Duration VALIDITY = Duration.ofDays(3650);

    private final Path folder;
    private final X500Name name = new X500Name("CN=Taffrail development CA " + UUID.randomUUID());
    private final KeyPair keys = newKeys();

    private DevAuthority(Path folder) {
        this.folder = folder;
    }

    /** Creates an authority, and writes its certificate to {@code ca.pem} in the folder. */
    public static DevAuthority create(Path folder) throws IOException {
        DevAuthority authority = new DevAuthority(Files.createDirectories(folder));
        authority.sign(
                "ca",
                authority
                        .certificate(authority.name, authority.keys)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                        .addExtension(
                                Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign)));
        return authority;
    }

    /** Writes NAME.pem and NAME.key for the principal {@code cert:NAME}. */
    public Credentials issueClient(String commonName) throws IOException {
        return issue(commonName, false);
    }

    /**
     * Does the same as {@link #issueClient}, for a certificate that also serves the loopback
     * addresses.
     */
    public Credentials issueNode(String commonName) throws IOException {
        return issue(commonName, true);
    }

    private Credentials issue(String commonName, boolean serves) throws IOException {
        KeyPair own = newKeys();
        X509v3CertificateBuilder certificate = certificate(new X500Name("CN=" + commonName), own);
        if (serves) {
            GeneralName[] hosts = {
                new GeneralName(GeneralName.dNSName, "localhost"),
                new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
                new GeneralName(GeneralName.iPAddress, "::1")
            };
            certificate.addExtension(
                    Extension.subjectAlternativeName, false, new GeneralNames(hosts));
        } else {
            certificate.addExtension(
                    Extension.extendedKeyUsage,
                    false,
                    new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth));
        }
        write(commonName + ".key", "PRIVATE KEY", own.getPrivate().getEncoded());
        sign(commonName, certificate);
        return credentials(folder, commonName);
    }

    static Credentials credentials(Path folder, String commonName) {
        return Credentials.NONE
                .withCa(folder.resolve("ca.pem"))
                .withCertificate(
                        folder.resolve(commonName + ".pem"), folder.resolve(commonName + ".key"));
    }

    private X509v3CertificateBuilder certificate(X500Name subject, KeyPair own) {
        Instant from = Instant.now().minus(Duration.ofHours(1));
        return new JcaX509v3CertificateBuilder(
                name,
                new BigInteger(127, new SecureRandom()),
                Date.from(from),
                Date.from(from.plus(VALIDITY)),
                subject,
                own.getPublic());
    }

    private void sign(String file, X509v3CertificateBuilder certificate) throws IOException {
        try {
            write(
                    file + ".pem",
                    "CERTIFICATE",
                    certificate
                            .build(
                                    new JcaContentSignerBuilder("SHA256withECDSA")
                                            .build(keys.getPrivate()))
                            .getEncoded());
        } catch (OperatorCreationException e) {
            throw new IllegalStateException("this Java cannot sign with ECDSA", e);
        }
    }

    private void write(String file, String label, byte[] content) throws IOException {
        Path unfinished = Files.createTempFile(folder, file, null); // only its owner may read it
        Files.writeString(
                unfinished,
                "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
                        .formatted(
                                label,
                                Base64.getMimeEncoder(64, new byte[] {'\n'})
                                        .encodeToString(content)));
        Files.move(unfinished, folder.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }

    private static KeyPair newKeys() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java has no elliptic curves", e);
        }
    }
}
