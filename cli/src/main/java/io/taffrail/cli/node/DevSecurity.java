// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.node;

import io.taffrail.client.Credentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Creates the CA, certificates and client profiles for {@code dev-cluster --secure}, and provides
 * the nodes' security settings.
 */
final class DevSecurity {
    private static final String PROFILE =
"""
%1$s:
  bootstrap: %3$s
  tls-ca: ca.pem
  tls-cert: %2$s.pem
  tls-key: %2$s.key
""";

    private final Path folder;

    DevSecurity(Path cluster) {
        folder = cluster.toAbsolutePath().resolve("tls");
    }

    /** Returns the file with the clients' profiles. It is written last. */
    Path profiles() {
        return folder.resolve("config.yaml");
    }

    void createUnlessPresent(String bootstrap) throws IOException {
        if (Files.exists(profiles())) {
            return;
        }
        DevCertificateAuthority authority = DevCertificateAuthority.create(folder);
        authority.issueNode("node");
        authority.issueClient("admin");
        authority.issueClient("app");
        Files.writeString(
                profiles(),
                PROFILE.formatted("default", "admin", bootstrap)
                        + PROFILE.formatted("app", "app", bootstrap));
    }

    List<String> settings() {
        return List.of(
                "tls.certificate=" + folder.resolve("node.pem"),
                "tls.key=" + folder.resolve("node.key"),
                "tls.ca=" + folder.resolve("ca.pem"),
                "security.nodes=cert:node",
                "security.administrators=cert:admin");
    }

    Credentials administrator() {
        return DevCertificateAuthority.credentials(folder, "admin");
    }
}
