// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.model.Clock;
import io.taffrail.simulation.SimWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Time, chance and network of a history. Messages are lost, repeated and late. */
final class ModelWorld {
    static final int FAULTS_END_MS = 1_500;
    static final int TIMEOUT_MS = 150; // of a transaction
    static final int ASK_EVERY_MS = 25;
    static final int PATIENCE_MS = 40; // a message usually takes 1 to 3 ms
    private static final int LATEST_MS = 250;

    private final SimWorld world;
    private final TransactionBug bug;
    private final ModelOdds odds;
    private final ModelOdds usual;
    private int lastId;

    /** Receiver of a request. It may reply later, or never. */
    interface Server<R> {
        void serve(Consumer<R> reply);
    }

    /** Step of a history that uses a disk. */
    interface DiskWork<R> {
        R run() throws IOException;
    }

    ModelWorld(long seed, ModelOdds odds, TransactionBug bug) {
        this.world = new SimWorld(seed);
        this.bug = bug;
        this.odds = odds;
        this.usual = ModelOdds.of(seed);
    }

    static <R> R onDisk(DiskWork<R> work) {
        try {
            return work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean has(TransactionBug planted) {
        return bug == planted;
    }

    /** Returns whether a replica that lacks committed records may become a topic's leader. */
    boolean isUnclean() {
        return odds.unclean();
    }

    /** Returns the chances of this moment. After the faults, they are the usual ones. */
    ModelOdds odds() {
        return nowMs() < FAULTS_END_MS ? odds : usual;
    }

    Random random() {
        return world.random();
    }

    Clock newClock() {
        return world.new MachineClock();
    }

    int newId() {
        return ++lastId;
    }

    long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(world.scheduler().nanoTime());
    }

    boolean chance(double probability) {
        return random().nextDouble() < probability;
    }

    /** Returns whether a fault happens now. A lost message has the weight 1. */
    boolean fault(double weight) {
        return nowMs() < FAULTS_END_MS && chance(odds.harm() * weight);
    }

    int between(int least, int most) {
        return least + random().nextInt(most - least + 1);
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random().nextInt(choices.size()));
    }

    void after(long ms, Runnable action) {
        world.scheduler().after(Duration.ofMillis(ms), action);
    }

    void runFor(long ms) {
        world.scheduler().runFor(Duration.ofMillis(ms));
    }

    void note(String what) {
        world.note(what);
    }

    List<String> trace() {
        return world.trace();
    }

    /** Sends a request. The caller may get any number of answers. */
    <R> void request(Server<R> server, Consumer<R> answered) {
        send(() -> server.serve(answer -> send(() -> answered.accept(answer))));
    }

    /** Sends a request. The caller gets the first answer, or empty after {@code patienceMs}. */
    <R> void call(int patienceMs, Server<R> server, Consumer<Optional<R>> answered) {
        AtomicBoolean ended = new AtomicBoolean();
        Consumer<Optional<R>> once =
                answer -> {
                    if (!ended.getAndSet(true)) {
                        answered.accept(answer);
                    }
                };
        request(server, answer -> once.accept(Optional.of(answer)));
        after(patienceMs, () -> once.accept(Optional.empty()));
    }

    private void send(Runnable arrival) {
        int copies = fault(1) ? 0 : fault(1) ? 2 : 1;
        for (int i = 0; i < copies; i++) {
            after(between(1, fault(1) ? LATEST_MS : 3), arrival);
        }
    }
}
