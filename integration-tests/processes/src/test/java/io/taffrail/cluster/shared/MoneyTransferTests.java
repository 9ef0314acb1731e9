// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import io.taffrail.client.TaffrailClient;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.MoneyTransfers;
import io.taffrail.cluster.MoneyTransfers.Harm;
import io.taffrail.cluster.faults.FaultyCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests transactions with {@link MoneyTransfers}, while workers and brokers fail. */
interface MoneyTransferTests {
    FaultyCluster cluster();

    /** Returns a folder for temporary files. */
    Path folder();

    @Test
    @Timeout(400)
    @Order(FaultTests.LATE)
    default void everyTransferIsPostedOnce() throws Exception {
        transferDuring(List.of(Harm.KILL_WORKER, Harm.KILL_COORDINATOR));
    }

    @Test
    @Tag("soak")
    @Timeout(3_600)
    @Order(FaultTests.LATE + 2) // afterwards, each broker has been fenced often (P6)
    default void everyTransferIsPostedOnceAfterManyFaults() throws Exception {
        transferDuring(
                Collections.nCopies(9, List.of(Harm.values())).stream()
                        .flatMap(List::stream)
                        .toList());
    }

    private void transferDuring(List<Harm> harms) throws Exception {
        ClusterProcesses nodes = cluster().processes();
        Path logs = Files.createTempDirectory(folder(), "workers");
        try (TaffrailClient client = TaffrailClient.connect(nodes.bootstrap());
                MoneyTransfers transfers = new MoneyTransfers(nodes, client, logs)) {
            transfers.run(harms);
        }
    }
}
