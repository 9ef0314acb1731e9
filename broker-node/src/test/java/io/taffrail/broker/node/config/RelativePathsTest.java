// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RelativePathsTest {
    @TempDir private Path folder;

    @Test
    void aNodeLooksInTheWorkingDirectoryAndThenBesideItsFile() throws Exception {
        for (String name : List.of("node.pem", "pom.xml", "records")) {
            Files.createFile(folder.resolve(name));
        }
        Optional<Path> file =
                Optional.of(
                        Files.write(
                                folder.resolve("taffrail.yaml"),
                                List.of(
                                        "tls.certificate: node.pem",
                                        "tls.ca: pom.xml",
                                        "tls.key: absent.key",
                                        "security.nodes: cert:node",
                                        "data.dir: records")));

        NodeConfig config = NodeConfig.load(file, Map.of(), List.of());

        assertThat(config.security().orElseThrow().certificate())
                .isEqualTo(folder.resolve("node.pem"));
        assertThat(config.security().orElseThrow().ca()).isEqualTo(Path.of("pom.xml"));
        assertThat(config.storage().dataDirectory()).isEqualTo(Path.of("records"));
        assertThat(RelativePaths.missing(config.settings(), file))
                .singleElement()
                .asString()
                .contains("tls.key", "line 3", Path.of("").toAbsolutePath() + " or in " + folder);
        assertThat(RelativePaths.warnings(config.settings(), file))
                .singleElement()
                .asString()
                .startsWith("data.dir is 'records'");
    }
}
