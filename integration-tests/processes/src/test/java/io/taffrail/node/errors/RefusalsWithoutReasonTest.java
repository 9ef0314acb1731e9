// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.errors;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that the code behind the admin calls gives each refusal a reason, or names the invalid
 * field with {@code LogFailure.invalidArgument}.
 */
class RefusalsWithoutReasonTest {
    private static final Path BROKER =
            Path.of("../../broker-node/src/main/java/io/taffrail/broker");

    private static final List<Path> SOURCES =
            List.of(
                    Path.of("../../ratis-controller/src/main/java"),
                    BROKER.resolve("admin"),
                    BROKER.resolve("backups/restore"),
                    BROKER.resolve("backups/store"),
                    BROKER.resolve("coordinator"),
                    BROKER.resolve("groups/decide"),
                    BROKER.resolve("groups/describe"),
                    BROKER.resolve("groups/service"),
                    BROKER.resolve("transactions/decide"),
                    BROKER.resolve("transactions/writers"),
                    BROKER.resolve("state/metadata"));

    /**
     * Any status of gRPC that is no failure of the node or the network, or an error without a
     * reason.
     */
    private static final Pattern BARE =
            Pattern.compile(
                    "\\bStatus\\.(?!UNAVAILABLE|INTERNAL|CANCELLED|OK)[A-Z_]+\\b"
                            + "|\\bStatus\\.fromCode"
                            + "|\\bLogError\\.(?:FAILED_PRECONDITION|NOT_FOUND|INVALID_ARGUMENT)\\b");

    /** Numbers of refusals that only nodes get, by file. Released nodes act on their bare codes. */
    private static final Map<String, Long> BETWEEN_NODES =
            Map.of(
                    "AddresseeCheck.java", 2L, // Raft's messages
                    "AlterPartitionDecision.java", 3L, // proposals of leaders
                    "BrokerSessionStream.java", 1L,
                    "ControllerCallErrors.java", 1L, // malformed requests, never from brokers
                    "GroupAndQueueLoader.java", 1L, // its caller adds a reason
                    "MetadataFeed.java", 1L,
                    "RegisterDecision.java", 2L,
                    "RegistrationChecks.java", 3L);

    @Test
    void onlyNodesGetRefusalsWithoutAReason() throws IOException {
        Map<String, Long> found = new TreeMap<>();
        for (Path folder : SOURCES) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    long count = BARE.matcher(Files.readString(file)).results().count();
                    if (count > 0) {
                        found.merge(file.getFileName().toString(), count, Long::sum);
                    }
                }
            }
        }
        assertThat(found)
                .as(
                        "refusals without a reason; if a client can get the new one, add a reason to LogError")
                .isEqualTo(BETWEEN_NODES);
    }
}
