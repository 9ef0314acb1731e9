// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterProcesses;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs one fault after the other on three nodes with active clients, and checks that no record is
 * lost and that all clients continue. {@code -Dfault} selects a single fault.
 */
@Tag("faults")
class ClusterFaultsIT {
    private static final int PARTITIONS = 3;

    /** Faults that start three nodes in turn. They run only with {@code -Dsuite=soak}. */
    private static final List<String> LONG = List.of("ROLLING_RESTART", "CONTROLLERS_REPLACED");

    @TempDir private static Path folder;
    private static FaultyCluster cluster;
    private static int victims;

    @BeforeAll
    static void start() throws Exception {
        assumeTrue(ClusterProcesses.canRelay(), "relays need Linux to tell nodes apart");
        cluster = FaultyCluster.startForSoak(folder);
    }

    @AfterAll
    static void stop() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    static List<Fault> shortFaults() {
        return faults(false);
    }

    static List<Fault> longFaults() {
        return faults(true);
    }

    private static List<Fault> faults(boolean isLong) {
        String only = System.getProperty("fault", "");
        List<Fault> chosen =
                cluster.faults(0).stream()
                        .filter(fault -> only.isEmpty() || only.equals(fault.toString()))
                        .toList();
        assertThat(chosen).as("faults that match -Dfault=%s", only).isNotEmpty();
        return chosen.stream().filter(fault -> LONG.contains(fault.toString()) == isLong).toList();
    }

    @Tag("soak")
    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("longFaults")
    void losesNothingInALongFault(Fault fault) throws Exception {
        losesNothingAndGoesOn(fault);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("shortFaults")
    void losesNothingAndGoesOn(Fault fault) throws Exception {
        NewTopic topic =
                FaultyCluster.topic(
                        fault.toString().toLowerCase(Locale.ROOT), PARTITIONS, victims++);
        cluster.survive(topic, fault);
    }
}
