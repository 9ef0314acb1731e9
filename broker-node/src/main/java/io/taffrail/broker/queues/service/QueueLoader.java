// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import com.google.protobuf.ByteString;
import io.taffrail.broker.coordinator.CoordinatorLoop;
import io.taffrail.broker.coordinator.QueueCoordinator;
import io.taffrail.broker.queues.decide.QueueTable;
import io.taffrail.broker.queues.decide.TaskGrant;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Rebuilds the state of the work queues from a coordinator's partition of {@code __groups}, and
 * then starts their {@code QueueCoordinator}. It parses only the last value of each record key,
 * because pages of tasks are rewritten often.
 */
final class QueueLoader implements QueueCoordinator.Loader {
    private final QueueEnvironment environment;
    private final Map<ByteString, ByteString> last = new HashMap<>();
    private final QueueTable table = new QueueTable();

    QueueLoader(QueueEnvironment environment) {
        this.environment = environment;
    }

    @Override
    public void add(ByteBuffer key, Optional<ByteBuffer> value) {
        last.compute(
                ByteString.copyFrom(key.duplicate()),
                (same, before) ->
                        value.map(bytes -> ByteString.copyFrom(bytes.duplicate())).orElse(null));
    }

    @Override
    public void complete() throws IOException {
        for (Map.Entry<ByteString, ByteString> record : last.entrySet()) {
            QueueRecords.read(record.getKey(), record.getValue()).ifPresent(table::apply);
        }
        last.clear();
    }

    @Override
    public QueueTable table() {
        return table;
    }

    @Override
    public QueueCoordinator begin(CoordinatorLoop loop, long lastGrant) {
        return new CoordinatedQueues(
                loop, table, new TaskGrant(loop.leaderEpoch(), lastGrant), environment);
    }
}
