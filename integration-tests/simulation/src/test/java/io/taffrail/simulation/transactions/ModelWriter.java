// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.model.LogPosition;
import io.taffrail.model.batch.WriterIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Client that runs transactions until one fails, and then opens a new writer. It crashes, stalls
 * and makes mistakes. A client without a name is a member of the group, and moves its position.
 */
final class ModelWriter {
    private static final int RECORDS = 3;
    private static final int ATTEMPTS = 4;

    private final ModelCluster cluster;
    private final ModelWorld world;
    private final String name;
    private final int endMs;
    private Optional<GroupPartitionPosition> input = Optional.empty(); // how far it has read
    private String memberId = "";
    private long lastWriterId;

    ModelWriter(ModelCluster cluster, String name, int endMs) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.name = name;
        this.endMs = endMs;
    }

    void start() {
        if (world.nowMs() >= endMs) {
            return;
        }
        boolean forgetsToRewind = input.isPresent() && world.fault(5);
        if (!name.isEmpty() || forgetsToRewind) {
            open();
            return;
        }
        String id = "~" + world.newId();
        memberId = world.chance(0.5) ? id : "";
        world.<GroupPartitionPosition>call(
                ModelWorld.PATIENCE_MS,
                reply -> cluster.group().at(coordinator -> coordinator.join(id, reply)),
                assigned -> {
                    input = assigned;
                    assigned.ifPresentOrElse(granted -> open(), this::startLater);
                });
    }

    private void startLater() {
        world.after(world.between(1, endMs == ModelWorld.FAULTS_END_MS ? 400 : 30), this::start);
    }

    private void open() {
        WriterOptions terms =
                new WriterOptions(
                        ModelCluster.GROUP,
                        name,
                        lastWriterId,
                        memberId,
                        ModelWorld.TIMEOUT_MS,
                        Optional.empty(),
                        0);
        world.<OptionalLong>call(
                ModelWorld.PATIENCE_MS,
                reply -> {
                    long id = WriterIds.of(0, 0, world.newId());
                    cluster.group()
                            .at(coordinator ->
                                    coordinator.ask(
                                            new CoordinatorEvent.OpenWriter(id, terms),
                                            answer ->
                                                    reply.accept(
                                                            answer instanceof CoordinatorReply.Done
                                                                    ? OptionalLong.of(id)
                                                                    : OptionalLong.empty())));
                },
                answer -> {
                    if (answer.isPresent() && answer.get().isPresent()) {
                        lastWriterId = answer.get().getAsLong();
                        new Session(lastWriterId, world.chance(world.odds().ownShares())).next();
                        return;
                    }
                    if (answer.isPresent()) {
                        lastWriterId = 0; // it is fenced, so a new process starts
                    }
                    startLater();
                });
    }

    /** Transactions of one writer. */
    private final class Session {
        private final long writerId;
        private final boolean writesShares;
        private final List<Transaction> sent = new ArrayList<>();
        private int number;
        private boolean failed;

        Session(long writerId, boolean writesShares) {
            this.writerId = writerId;
            this.writesShares = writesShares;
        }

        void next() {
            if (failed || world.nowMs() >= endMs) {
                end();
                return;
            }
            List<Integer> values = Stream.generate(this::newValue).limit(RECORDS).toList();
            Optional<TransactionOffset> move = input.map(Session::oneFurther);
            input = move.map(TransactionOffset::to);
            Transaction request = new Transaction(writerId, number++, values, move);
            sent.add(request);
            if (writesShares) {
                writeShares(request);
            } else {
                sendRecords(request);
            }
        }

        private int newValue() {
            return 100 * world.newId() + world.random().nextInt(100);
        }

        private static TransactionOffset oneFurther(GroupPartitionPosition from) {
            long offset = from.position().offset();
            return new TransactionOffset(
                    new GroupPartitionPosition(
                            from.topic(),
                            from.partition(),
                            from.grant(),
                            new LogPosition(offset + 1, OptionalInt.empty()),
                            ""),
                    offset,
                    offset);
        }

        private void sendRecords(Transaction request) {
            commit(
                    request,
                    ModelTransact::append,
                    world.fault(5) ? 1 : ATTEMPTS,
                    outcome -> {
                        if (outcome.isEmpty() && world.chance(0.7)) {
                            number--; // a mistake: other records under the same number
                        } else {
                            failed = !outcome.equals(Optional.of(Transaction.Outcome.COMMITTED));
                        }
                        world.after(world.between(1, 20), this::next);
                    });
        }

        private void writeShares(Transaction request) {
            Map<Integer, List<Integer>> routed = request.route(world.random());
            Runnable commit =
                    () ->
                            world.after(
                                    world.fault(2)
                                            ? world.between(
                                                    ModelWorld.TIMEOUT_MS,
                                                    2 * ModelWorld.TIMEOUT_MS)
                                            : 1,
                                    () -> commitShares(request, routed));
            // Otherwise it makes the mistake to commit at once.
            boolean waits = !world.fault(world.odds().haste());
            AtomicInteger unwritten = new AtomicInteger(routed.size());
            routed.forEach((partition, values) ->
                    produce(
                            request,
                            partition,
                            values,
                            0,
                            ATTEMPTS,
                            () -> {
                                if (unwritten.decrementAndGet() == 0 && waits) {
                                    commit.run();
                                }
                            }));
            if (!waits) {
                world.after(world.between(1, 10), commit);
            }
        }

        private void produce(
                Transaction request,
                int partition,
                List<Integer> values,
                int sequence,
                int attempts,
                Runnable done) {
            if (sequence == values.size() || attempts == 0) {
                done.run();
                if (world.fault(2)) { // a mistake: a record that the commit does not count
                    world.after(
                            world.between(1, 20),
                            () ->
                                    append(
                                            request,
                                            partition,
                                            values.size(),
                                            newValue(),
                                            result -> {}));
                }
                return;
            }
            append(
                    request,
                    partition,
                    sequence,
                    values.get(sequence),
                    result ->
                            produce(
                                    request,
                                    partition,
                                    values,
                                    result.isPresent() ? sequence + 1 : sequence,
                                    result.isPresent() ? ATTEMPTS : attempts - 1,
                                    done));
        }

        private void append(
                Transaction request,
                int partition,
                int sequence,
                int value,
                Consumer<Optional<ModelLeader.Result>> answered) {
            world.call(
                    ModelWorld.PATIENCE_MS,
                    reply ->
                            cluster.partition(partition)
                                    .at(leader ->
                                            leader.append(
                                                    request.id(), sequence, List.of(value), reply)),
                    answered);
        }

        private void commitShares(Transaction request, Map<Integer, List<Integer>> routed) {
            if (world.fault(1)) {
                end();
                return;
            }
            commit(
                    request,
                    call -> call.check(routed),
                    world.fault(3) ? 1 : ATTEMPTS,
                    outcome ->
                            failed |= !outcome.equals(Optional.of(Transaction.Outcome.COMMITTED)));
            world.after(world.between(5, 40), this::next); // does not wait for the answer
        }

        private void commit(
                Transaction request,
                Consumer<ModelTransact> serve,
                int attempts,
                Consumer<Optional<Transaction.Outcome>> answered) {
            int patienceMs =
                    world.fault(world.isUnclean() ? 8 : 2)
                            ? world.between(5, 25)
                            : 3 * ModelWorld.PATIENCE_MS / 2;
            world.<Transaction.Outcome>call(
                    patienceMs,
                    reply -> serve.accept(new ModelTransact(cluster, request, reply)),
                    outcome -> {
                        if (outcome.isEmpty() && attempts > 1) {
                            long stallMs =
                                    world.fault(5)
                                            ? world.between(1, 3 * ModelWorld.TIMEOUT_MS)
                                            : 0;
                            world.after(
                                    stallMs, () -> commit(request, serve, attempts - 1, answered));
                        } else {
                            answered.accept(outcome);
                        }
                    });
        }

        private void end() {
            if (world.has(TransactionBug.RELEASE_UNCOMMITTED)) {
                ask(
                        new CoordinatorEvent.Commit(
                                ModelCluster.GROUP, input.stream().toList(), Optional.empty()),
                        answer -> {});
            }
            if (world.chance(0.5)) {
                ask(
                        new CoordinatorEvent.CloseWriter(ModelCluster.GROUP, writerId, "CLOSED"),
                        this::closed);
            } else if (world.chance(0.5)) {
                lastWriterId = 0; // the process has crashed
            }
            startLater();
        }

        private void closed(CoordinatorReply answer) {
            // After other records under a used number, the count does not say which have committed.
            if (answer instanceof CoordinatorReply.Closed closed && writesShares) {
                sent.forEach(request ->
                        cluster.invariants()
                                .answered(
                                        request,
                                        request.number() < closed.committedCount()
                                                ? Transaction.Outcome.COMMITTED
                                                : Transaction.Outcome.ABORTED));
            }
        }

        private void ask(CoordinatorEvent event, Consumer<CoordinatorReply> answered) {
            world.<CoordinatorReply>request(
                    reply -> cluster.group().at(coordinator -> coordinator.ask(event, reply)),
                    answered);
        }
    }
}
