// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.security;

import com.google.common.io.MoreFiles;
import io.taffrail.api.transport.Pem;
import io.taffrail.api.transport.SecretFile;
import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.cli.CommandFailedException;
import java.io.IOException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/**
 * Writes and reads the certificates, private keys and configuration files in the folder of the
 * {@code security} commands. Each file is written atomically, and only the owner can read a private
 * key.
 */
public record SecretFolder(Path path) {
    Path certificate(String name) {
        return path.resolve(name + ".pem");
    }

    Path key(String name) {
        return path.resolve(name + ".key");
    }

    /** Fails if one of these files exists. */
    void requireAbsent(List<Path> files, String advice) throws CommandFailedException {
        for (Path file : files) {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                throw new CommandFailedException(
                        file + " exists, and nothing was written. " + advice);
            }
        }
    }

    /** Writes NAME.key and NAME.pem. */
    public void write(
            String name, X509Certificate certificate, PrivateKey key, CopyOption... ifPresent)
            throws IOException {
        write(
                key(name),
                pem("PRIVATE KEY", withPublicKey(key, certificate)),
                "rw-------",
                ifPresent);
        write(name, certificate, ifPresent);
    }

    /**
     * Encodes an EC key as PKCS #8 with its public part, as OpenSSL does. Java leaves that out, and
     * Rust's ring refuses such a key.
     */
    private static byte[] withPublicKey(PrivateKey key, X509Certificate certificate)
            throws IOException {
        java.security.interfaces.ECPrivateKey own = (java.security.interfaces.ECPrivateKey) key;
        SubjectPublicKeyInfo certified =
                SubjectPublicKeyInfo.getInstance(certificate.getPublicKey().getEncoded());
        ECPrivateKey both =
                new ECPrivateKey(
                        own.getParams().getOrder().bitLength(),
                        own.getS(),
                        certified.getPublicKeyData(),
                        null);
        return new PrivateKeyInfo(certified.getAlgorithm(), both).getEncoded(ASN1Encoding.DER);
    }

    /** Writes NAME.pem. */
    public void write(String name, X509Certificate certificate, CopyOption... ifPresent)
            throws IOException {
        try {
            write(
                    certificate(name),
                    pem("CERTIFICATE", certificate.getEncoded()),
                    "rw-r--r--",
                    ifPresent);
        } catch (CertificateEncodingException e) {
            throw new IOException(e);
        }
    }

    void write(Path file, String text) throws IOException {
        write(file, text, "rw-r--r--");
    }

    private void write(Path file, String text, String permissions, CopyOption... ifPresent)
            throws IOException {
        Path unfinished = Files.createTempFile(path, ".new", null); // only its owner may read it
        try {
            Files.writeString(unfinished, text, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            if (Files.getFileStore(path).supportsFileAttributeView("posix")) {
                Files.setPosixFilePermissions(
                        unfinished, PosixFilePermissions.fromString(permissions));
            }
            Files.move(unfinished, file, ifPresent);
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private static String pem(String label, byte[] content) {
        return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
                .formatted(
                        label,
                        Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content));
    }

    /** Reads ca.pem and ca.key. */
    CertificateAuthority authority() throws IOException {
        if (!Files.exists(key("ca"))) {
            throw new CommandFailedException(
                    key("ca")
                            + " does not exist: name the folder that 'taffrail security init' has written with --dir. If the key is lost, see "
                            + SecurityCommand.REPLACE_THE_CA);
        }
        TlsIdentity own = ownerOfKey();
        Instant end = own.chain()[0].getNotAfter().toInstant();
        if (end.isBefore(Instant.now())) {
            throw new CommandFailedException(
                    "the CA in %s expired at %s: create another one with 'taffrail security init'"
                            .formatted(path, end));
        }
        return new CertificateAuthority(own.chain()[0], own.key());
    }

    /** Finds the CA of ca.key. While the CA is replaced, ca.pem has two. */
    private TlsIdentity ownerOfKey() throws IOException {
        for (String one :
                SecretFile.text(certificate("ca")).split("(?=-----BEGIN CERTIFICATE)", -1)) {
            try {
                return TlsIdentity.of(
                        new Pem(certificate("ca").toString(), one), Pem.read(key("ca")));
            } catch (IOException e) {
                // The next one may fit.
            }
        }
        return TlsIdentity.read(certificate("ca"), key("ca")); // which says why none does
    }

    /** Returns the certificates of nodes and clients, by the names of their files. */
    Map<String, X509Certificate> certificates() throws IOException {
        Map<String, X509Certificate> found = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "*.pem")) {
            for (Path file : files) {
                String text = SecretFile.text(file);
                // A file that also has a key or a chain is the user's own work.
                if (text.startsWith("-----BEGIN CERTIFICATE")
                        && text.lastIndexOf("-----BEGIN") == 0) {
                    found.put(
                            MoreFiles.getNameWithoutExtension(file),
                            SecretFile.certificates(Pem.read(file)).get(0));
                }
            }
        }
        found.values().removeIf(certificate -> certificate.getBasicConstraints() >= 0);
        return found;
    }
}
