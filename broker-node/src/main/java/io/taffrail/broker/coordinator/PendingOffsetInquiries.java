// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.PendingOffsetTable;
import io.taffrail.model.batch.WriterIds;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Asks the coordinators of Kafka transactions about the offset commits that still wait for them at
 * this group coordinator. It drops those that can never take effect, so that none waits for ever
 * (K6). Belongs to the coordinators' thread.
 */
final class PendingOffsetInquiries {
    private static final long FIRST_MS = 250;
    private static final long LONGEST_PAUSE_MS = 2_000;

    private record Key(String groupId, long writerId, long grant) {}

    private static final class Watch {
        final long sinceMs;
        long dueMs;

        Watch(long sinceMs) {
            this.sinceMs = sinceMs;
            this.dueMs = sinceMs + FIRST_MS;
        }
    }

    private final CoordinatorEnvironment environment;
    private final Consumer<CoordinatorEvent> events;
    private Map<Key, Watch> watches = Map.of();

    PendingOffsetInquiries(CoordinatorEnvironment environment, Consumer<CoordinatorEvent> events) {
        this.environment = environment;
        this.events = events;
    }

    void tick(PendingOffsetTable table, long nowMs) {
        Map<Key, Watch> before = watches;
        watches = table.all().isEmpty() ? Map.of() : new HashMap<>();
        table.all()
                .forEach((groupId, writers) ->
                        writers.forEach((writerId, pending) -> {
                            Key key = new Key(groupId, writerId, pending.grant());
                            Watch watch =
                                    before.containsKey(key) ? before.get(key) : new Watch(nowMs);
                            watches.put(key, watch);
                            if (nowMs >= watch.dueMs) {
                                ask(key, watch, nowMs - watch.sinceMs);
                            }
                        }));
    }

    private void ask(Key key, Watch watch, long ageMs) {
        watch.dueMs = Long.MAX_VALUE;
        WriterRequest.Builder request =
                WriterRequest.newBuilder()
                        .setWriter(Writer.newBuilder().setProducerId(key.writerId));
        request.getResolveGroupBuilder().setGroupId(key.groupId).setAgeMs(ageMs);
        var _ =
                environment
                        .writers()
                        .ask(
                                WriterIds.coordinatorOf(key.writerId),
                                request.build(),
                                Optional.empty())
                        .whenCompleteAsync(
                                (answer, thrown) -> {
                                    watch.dueMs =
                                            environment.time().ms()
                                                    + Math.min(
                                                            LONGEST_PAUSE_MS, FIRST_MS + ageMs / 4);
                                    if (thrown == null && answer.getAborted()) {
                                        events.accept(
                                                new KafkaTransactionEvent.Drop(
                                                        key.writerId, key.groupId));
                                    }
                                },
                                environment::run);
    }
}
