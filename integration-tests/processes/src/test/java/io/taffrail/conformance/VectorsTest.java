// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.taffrail.client.ClientProfile;
import io.taffrail.client.Credentials;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.Partitioner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that {@code clients/vectors} says what the broker and the Java client do. */
class VectorsTest {
    private static final String WRITE = "taffrail.docs.write";
    private static final String ERRORS =
            """
            {
             "note": "Generated from LogError; do not edit. `outcome` says whether the attempt may have stored its records. A `retriable` error has a RetryInfo.",
             "errors": [
            %s
             ]
            }
            """;

    @Test
    void errorsAreThoseOfLogError() throws IOException {
        String current =
                ERRORS.formatted(
                        Stream.of(LogError.values())
                                .map(error -> "  " + row(error))
                                .collect(Collectors.joining(",\n")));
        Path file = Json.VECTORS.resolve("errors.json");
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(file, current);
        }
        assertThat(Files.readString(file))
                .as("errors.json; to write it again, run this test with -D%s=true", WRITE)
                .isEqualTo(current);
    }

    private static ObjectNode row(LogError error) {
        return Json.of(
                "reason", error.name(),
                "code", error.code(),
                "outcome", error.outcome(),
                "retriable", error.retriable(),
                "metadata", error.metadataKeys());
    }

    @Test
    void hashesAreThoseOfThePartitioner() throws IOException {
        for (JsonNode vector : Json.vectors("hashes.json").get("keys")) {
            byte[] key = HexFormat.of().parseHex(vector.get("key").asText());
            assertThat(Partitioner.partitionOf(key, 12)).isEqualTo(vector.get("partition").asInt());
            assertThat((long) Partitioner.partitionOf(key, Integer.MAX_VALUE))
                    .isEqualTo(vector.get("hash").asLong() & Integer.MAX_VALUE);
        }
    }

    static Stream<Named<JsonNode>> profiles() throws IOException {
        return Json.vectors("profiles.json")
                .get("cases")
                .valueStream()
                .map(each -> Named.of(each.get("name").asText(), each));
    }

    @ParameterizedTest
    @MethodSource
    void profiles(JsonNode vector, @TempDir Path root) throws IOException {
        for (var file : vector.get("files").properties()) {
            Files.createDirectories(root.resolve(file.getKey()).getParent());
            Files.writeString(root.resolve(file.getKey()), file.getValue().asText());
        }
        Map<String, String> variables = texts(vector.get("variables"), root);
        variables.put("HOME", root.resolve("home").toString());
        Optional<String> name = Optional.ofNullable(vector.path("profile").textValue());

        if (vector.has("fails")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> ClientProfile.load(name, variables));
        } else {
            assertThat(keys(ClientProfile.load(name, variables)))
                    .isEqualTo(texts(vector.get("expected"), root));
        }
    }

    private static Map<String, String> texts(JsonNode json, Path root) {
        Map<String, String> texts = new HashMap<>();
        json.forEachEntry(
                (key, value) -> texts.put(key, value.asText().replace("$ROOT", root.toString())));
        return texts;
    }

    private static Map<String, String> keys(ClientProfile profile) {
        Map<String, String> keys = new HashMap<>();
        Credentials files = profile.credentials();
        keys.put("bootstrap", profile.bootstrap().replace(" ", ""));
        files.tlsCa().ifPresent(file -> keys.put("tls-ca", file.toString()));
        files.tlsCert().ifPresent(file -> keys.put("tls-cert", file.toString()));
        files.tlsKey().ifPresent(file -> keys.put("tls-key", file.toString()));
        files.tokenFile().ifPresent(file -> keys.put("token-file", file.toString()));
        if (!profile.rack().isEmpty()) {
            keys.put("rack", profile.rack());
        }
        return keys;
    }
}
