// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientProfileTest {
    @TempDir private Path home;
    private Path folder;
    private final Map<String, String> environment = new HashMap<>();

    @BeforeEach
    void writeProfiles() throws IOException {
        environment.put("HOME", home.toString());
        folder = Files.createDirectories(home.resolve(".config/taffrail"));
        write(
                "default: {bootstrap: 'a:1', tls-ca: ca, token-file: ~/token}\nprod: {bootstrap: ['b:1', 'c:1']}");
    }

    private void write(String text) throws IOException {
        Files.writeString(folder.resolve("config.yaml"), text);
    }

    private ClientProfile load(String name) {
        return ClientProfile.load(Optional.ofNullable(name), environment);
    }

    @Test
    void readsPathsRelativeToTheFile() {
        assertThat(load(null))
                .isEqualTo(
                        new ClientProfile(
                                "a:1",
                                Credentials.NONE
                                        .withCa(folder.resolve("ca"))
                                        .withTokenFile(home.resolve("token"))));
    }

    @Test
    void variablesReplaceTheWholeIdentityUnlessAProfileIsNamed() {
        environment.putAll(
                Map.of(
                        "TAFFRAIL_BOOTSTRAP",
                        "d:1",
                        "TAFFRAIL_CLIENT_TLS_CERT",
                        "c",
                        "TAFFRAIL_CLIENT_TLS_KEY",
                        "k",
                        "TAFFRAIL_CLIENT_TLS_CA",
                        ""));

        assertThat(load(null))
                .isEqualTo(
                        new ClientProfile(
                                "d:1",
                                Credentials.NONE
                                        .withCa(folder.resolve("ca"))
                                        .withCertificate(Path.of("c"), Path.of("k"))));
        assertThat(load("prod")).isEqualTo(new ClientProfile("b:1,c:1", Credentials.NONE));
    }

    @Test
    void namesMistakes() throws IOException {
        assertThatThrownBy(() -> load("test"))
                .hasMessageEndingWith("has no profile 'test', only [default, prod]");
        write("default: {tls_ca: ca}");
        assertThatThrownBy(() -> load(null)).hasMessageContaining("there is no key 'tls_ca'");
        write("tls-ca: ca");
        assertThatThrownBy(() -> load(null)).hasMessageContaining("must contain names of profiles");
    }
}
