// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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
                                        .withTokenFile(home.resolve("token")),
                                ""));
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
                                        .withCertificate(Path.of("c"), Path.of("k")),
                                ""));
        assertThat(load("prod")).isEqualTo(new ClientProfile("b:1,c:1", Credentials.NONE, ""));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    prod:                                           | prod | has no bootstrap
                    default: {tls-ca: ca}                           |      | has no bootstrap
                    default: {bootstrap: []}                        |      | has no bootstrap
                    default: {bootstrap: {a: 1}}                    |      | must be
                    default: {bootstrap: a:1, tls-ca: [a, b]}       |      | must be
                    default: {bootstrap: a:1, bootstrap: b:1}       |      | duplicate key bootstrap
                    {p: {bootstrap: a:1}, p: {bootstrap: b:1}}      | p    | duplicate key p
                    default: &d {<<: *d, bootstrap: a:1}            |      | merged into itself
                    profiles: {default: {bootstrap: a:1}}           |      | there is no key 'default'
                    Default: {bootstrap: a:1}                       |      | has no profile 'default'
                    """)
    void refusesAnAmbiguousOrIncompleteProfile(String text, String name, String reason)
            throws IOException {
        write(text);

        assertThatThrownBy(() -> load(name))
                .hasMessageContaining(reason)
                .hasMessageNotContaining("\n");
    }

    @Test
    void usesLocalhostOnlyIfNothingPointsElsewhere() throws IOException {
        write("prod: {bootstrap: 'b:1'}");
        assertThat(load(null).bootstrap()).isEqualTo("localhost:9650");

        Path other = Files.move(folder.resolve("config.yaml"), folder.resolve("config.yml"));
        assertThatThrownBy(() -> load(null)).hasMessageContaining("rename");
        Files.createSymbolicLink(folder.resolve("config.yaml"), home.resolve("gone"));
        assertThatThrownBy(() -> load(null)).hasMessageContaining("cannot read");
        environment.put("TAFFRAIL_CLIENT_CONFIG", other.toString());
        assertThatThrownBy(() -> load(null)).hasMessageContaining("has no profile 'default'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"TAFFRAIL_PROFILE", "TAFFRAIL_CLIENT_CONFIG"})
    void emptyVariableDoesNotChooseAmongClusters(String variable) {
        environment.put(variable, "");
        assertThatThrownBy(() -> load(null)).hasMessageContaining(variable + " is empty");

        environment.put("TAFFRAIL_BOOTSTRAP", "d:1");
        assertThat(load(null).bootstrap()).isEqualTo("d:1");
    }

    @Test
    void readsNamesAsTheyAreWrittenAndMergesKeys() throws IOException {
        write(
                "no: &base {bootstrap: 'a:1', tls-ca: ca}\n1.10: {<<: *base, bootstrap: 'b:1', tls-ca: null}");

        assertThat(load("no").bootstrap()).isEqualTo("a:1");
        assertThat(load("1.10")).isEqualTo(new ClientProfile("b:1", Credentials.NONE, ""));
    }

    @Test
    void profileNeedsNoAddressIfTheCallerHasOne() throws IOException {
        write("prod: {tls-ca: ca}");

        assertThat(ClientProfile.load(Optional.of("prod"), Optional.of("d:1"), environment))
                .isEqualTo(
                        new ClientProfile(
                                "d:1", Credentials.NONE.withCa(folder.resolve("ca")), ""));
    }

    @Test
    void namesAWrongEncoding() throws IOException {
        Files.writeString(folder.resolve("config.yaml"), "# Zürich\n", StandardCharsets.ISO_8859_1);

        assertThatThrownBy(() -> load(null)).hasMessageEndingWith("save it as UTF-8");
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

    @Test
    void theRackComesFromTheVariableUnlessAProfileIsNamed() throws IOException {
        Path file =
                Files.writeString(
                        folder.resolve("racks.yaml"), "default:\n  bootstrap: a:1\n  rack: east\n");
        Map<String, String> variables =
                Map.of("TAFFRAIL_CLIENT_CONFIG", file.toString(), "TAFFRAIL_CLIENT_RACK", "west");

        assertThat(ClientProfile.load(Optional.empty(), variables).settings().rack())
                .isEqualTo("west");
        assertThat(ClientProfile.load(Optional.of("default"), variables).rack()).isEqualTo("east");
    }
}
