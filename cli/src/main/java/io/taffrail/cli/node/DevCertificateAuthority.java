// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.cli.security.CertificateAuthority;
import io.taffrail.cli.security.SecretFolder;
import io.taffrail.client.Credentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.util.List;

/**
 * Issues certificates for trying out a secured cluster on this machine. The authority's own key is
 * never stored.
 */
public final class DevCertificateAuthority {
    private final SecretFolder folder;
    private final CertificateAuthority authority;

    private DevCertificateAuthority(SecretFolder folder, CertificateAuthority authority) {
        this.folder = folder;
        this.authority = authority;
    }

    /** Creates an authority, and writes its certificate to {@code ca.pem} in the folder. */
    public static DevCertificateAuthority create(Path path) throws IOException {
        SecretFolder folder = new SecretFolder(Files.createDirectories(path));
        CertificateAuthority authority = CertificateAuthority.create("Taffrail development CA");
        folder.write("ca", authority.certificate(), StandardCopyOption.ATOMIC_MOVE);
        return new DevCertificateAuthority(folder, authority);
    }

    /** Writes NAME.pem and NAME.key for the principal {@code cert:NAME}. */
    public Credentials issueClient(String commonName) throws IOException {
        return issue(commonName, List.of());
    }

    /**
     * Does the same as {@link #issueClient}, for a certificate that also serves the loopback
     * addresses.
     */
    public Credentials issueNode(String commonName) throws IOException {
        return issue(commonName, CertificateAuthority.LOOPBACK);
    }

    private Credentials issue(String commonName, List<String> hosts) throws IOException {
        KeyPair own = CertificateAuthority.newKeys();
        folder.write(
                commonName,
                authority.issue(commonName, own.getPublic(), hosts, CertificateAuthority.VALIDITY),
                own.getPrivate(),
                StandardCopyOption.ATOMIC_MOVE);
        return credentials(folder.path(), commonName);
    }

    static Credentials credentials(Path folder, String commonName) {
        return Credentials.NONE
                .withCa(folder.resolve("ca.pem"))
                .withCertificate(
                        folder.resolve(commonName + ".pem"), folder.resolve(commonName + ".key"));
    }
}
