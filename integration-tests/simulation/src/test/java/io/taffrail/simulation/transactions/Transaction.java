// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.logstore.transaction.TransactionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Request to commit, as a client sends it.
 *
 * @param values its records; each number is used once in a history, and determines the key
 * @param input position that it moves
 */
record Transaction(
        long writerId, int number, List<Integer> values, Optional<TransactionOffset> input) {
    private static final int KEYS = 12;

    /** Answer as the client understands it. */
    enum Outcome {
        COMMITTED,
        ABORTED,
        UNKNOWN
    }

    static int keyOf(int value) {
        return value % KEYS;
    }

    TransactionId id() {
        return new TransactionId(writerId, number);
    }

    /** Returns the values by partition. Two attempts may differ, as when a topic grows. */
    Map<Integer, List<Integer>> route(Random random) {
        int partitions = ModelCluster.PARTITIONS - random.nextInt(2);
        return values.stream()
                .collect(
                        Collectors.groupingBy(
                                value -> keyOf(value) % partitions,
                                TreeMap::new,
                                Collectors.toList()));
    }
}
