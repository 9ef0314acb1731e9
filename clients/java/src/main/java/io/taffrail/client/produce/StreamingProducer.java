// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Failure;
import io.taffrail.client.connection.TopicInfo;
import io.taffrail.client.connection.Waits;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.Partitioner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Implementation of {@link Producer}. Checks records, chooses their partitions and puts them into
 * queues. A {@link PartitionWriter} for each partition sends them on the producer's own thread.
 */
public final class StreamingProducer implements Producer {
    private static final Duration LONGEST_TICK = Duration.ofMillis(250);
    private static final Duration SHORTEST_TICK = Duration.ofMillis(1);
    private static final int TICKS_PER_TIMEOUT = 8;

    /**
     * Time that closing waits for the producer's thread to stop, because a callback may block it.
     */
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(1);

    private final ProducerSettings settings;
    private final Connection connection;
    private final Clock clock;
    private final BufferBudget budget;
    private final BatchBuilders builders;
    private final ProducerTurn turn;
    private final StartedBatches started;
    private final Runnable onNews = this::lookForNewLeaders;
    private final WriterContext context;
    private final Duration tick;
    private final Runnable onClose;
    private final Optional<Supplier<ProducerIdentity>> transaction;
    private final Map<PartitionRef, PartitionWriter> writers = new ConcurrentHashMap<>();
    private final Map<String, StickyPartition> sticky = new ConcurrentHashMap<>();
    private volatile TaffrailException fatal;
    private volatile boolean closed; // no more records are accepted
    private volatile boolean stopping; // no more records are sent

    /**
     * Creates a producer.
     *
     * @param onClose run after the producer was closed
     */
    public StreamingProducer(
            ProducerSettings settings, Connection connection, Clock clock, Runnable onClose) {
        this(settings, connection, clock, onClose, Optional.empty());
    }

    /**
     * @param transaction returns the writer and the number for each new batch, if it belongs to a
     *     transaction
     */
    StreamingProducer(
            ProducerSettings settings,
            Connection connection,
            Clock clock,
            Runnable onClose,
            Optional<Supplier<ProducerIdentity>> transaction) {
        this.transaction = transaction;
        this.settings = settings;
        this.connection = connection;
        this.clock = clock;
        this.onClose = onClose;
        this.budget = new BufferBudget(settings.maxBufferedBytes(), settings.maxBlock());
        this.builders = new BatchBuilders(settings, writers::size);
        this.turn = new ProducerTurn(clock, this::onBug);
        this.started = new StartedBatches(turn, settings.linger());
        this.tick = tickLength(settings);
        this.context =
                new WriterContext(
                        settings,
                        connection,
                        budget,
                        turn,
                        new ProduceStreams(connection.channels(), turn, settings.linger()),
                        new IdentitySource(connection, turn),
                        builders::giveBack,
                        this::onFenced);
        connection.metadata().addListener(onNews);
        turn.later(tick, this::tick);
    }

    private void lookForNewLeaders() {
        turn.execute(() -> writers.values().forEach(PartitionWriter::onNews));
    }

    private static Duration tickLength(ProducerSettings settings) {
        Duration shorter =
                settings.requestTimeout().compareTo(settings.deliveryTimeout()) < 0
                        ? settings.requestTimeout()
                        : settings.deliveryTimeout();
        Duration part = shorter.dividedBy(TICKS_PER_TIMEOUT);
        if (part.compareTo(SHORTEST_TICK) < 0) {
            return SHORTEST_TICK;
        }
        return part.compareTo(LONGEST_TICK) < 0 ? part : LONGEST_TICK;
    }

    @Override
    public CompletableFuture<RecordMetadata> send(ProducerRecord record) {
        if (closed) {
            throw new IllegalStateException("the producer is closed");
        }
        if (fatal != null) {
            return CompletableFuture.failedFuture(fatal);
        }
        TopicInfo topic;
        try {
            topic = topic(record.topic());
        } catch (TaffrailException e) {
            return CompletableFuture.failedFuture(e);
        }
        if (record.partition().isPresent()
                && record.partition().getAsInt() >= topic.partitionCount()) {
            return CompletableFuture.failedFuture(noSuchPartition(record, topic));
        }
        long bytes = BufferBudget.sizeOf(record);
        var refused = budget.take(bytes, !turn.isCurrent());
        if (refused.isPresent()) {
            return CompletableFuture.failedFuture(refused.get());
        }
        return append(record, topic, (int) bytes);
    }

    private CompletableFuture<RecordMetadata> append(
            ProducerRecord record, TopicInfo topic, int bytes) {
        int partition = partitionOf(record, topic.partitionCount());
        PartitionWriter writer = writer(PartitionRef.of(record.topic(), partition));
        Delivery delivery =
                new Delivery(record.timestampMs().orElseGet(clock::wallMs), bytes, turn);
        BatchQueue.Appended appended;
        try {
            appended = writer.queue().append(record, delivery, clock);
        } catch (IllegalArgumentException e) {
            budget.giveBack(bytes);
            return CompletableFuture.failedFuture(writer.queue().refused(e));
        }
        if (appended == BatchQueue.Appended.BATCH_STARTED && writer.isOpen()) {
            started.add(writer);
        } else if (appended != BatchQueue.Appended.NOTHING_NEW) {
            turn.execute(writer::pump);
        }
        if (appended == BatchQueue.Appended.BATCH_FULL && choosesFreely(record)) {
            sticky(record.topic()).leave(partition, topic.partitionCount());
        }
        if (stopping || fatal != null) { // the producer's thread may not look at the queue again
            TaffrailException why = fatal != null ? fatal : closedWhileSending();
            writer.queue().takeAll().forEach(batch -> batch.fail(why, budget));
        }
        return delivery;
    }

    private static boolean choosesFreely(ProducerRecord record) {
        return record.partition().isEmpty() && record.key() == null;
    }

    private int partitionOf(ProducerRecord record, int partitionCount) {
        if (record.partition().isPresent()) {
            return record.partition().getAsInt();
        }
        return record.key() == null
                ? sticky(record.topic()).choose(partitionCount)
                : Partitioner.partitionOf(record.key(), partitionCount);
    }

    private StickyPartition sticky(String topic) {
        return sticky.computeIfAbsent(topic, name -> new StickyPartition());
    }

    private PartitionWriter writer(PartitionRef partition) {
        PartitionWriter known = writers.get(partition);
        return known != null ? known : writers.computeIfAbsent(partition, this::newWriter);
    }

    private PartitionWriter newWriter(PartitionRef partition) {
        BatchQueue queue =
                new BatchQueue(partition, settings.batchBytes(), builders::take, transaction);
        return new PartitionWriter(partition, queue, context);
    }

    private TopicInfo topic(String name) {
        return connection.metadata().known(name).orElseGet(() -> awaitTopic(name));
    }

    /** Waits for a topic's metadata, and meanwhile for the renewal of an expired token. */
    private TopicInfo awaitTopic(String name) {
        long deadlineNanos = clock.nanoTime() + settings.maxBlock().toNanos();
        Optional<TaffrailException> expired = Optional.empty();
        while (true) {
            try {
                return awaitTopic(name, deadlineNanos - clock.nanoTime());
            } catch (TaffrailException e) {
                if (!e.is(LogError.BAD_CREDENTIALS) || !e.retriable()) {
                    throw e.getCause() instanceof TimeoutException ? expired.orElse(e) : e;
                }
                expired = Optional.of(e);
            }
        }
    }

    private TopicInfo awaitTopic(String name, long nanos) {
        CompletableFuture<TopicInfo> found = connection.metadata().topic(name);
        try {
            return found.get(nanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TaffrailException refused) {
                throw refused;
            }
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new TaffrailException(
                    "received no metadata of topic '"
                            + name
                            + "' within "
                            + settings.maxBlock().toMillis()
                            + " ms",
                    null,
                    "DEADLINE_EXCEEDED",
                    Map.of(),
                    true,
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TaffrailException(
                    "interrupted while waiting for the metadata of topic '" + name + "'",
                    null,
                    "CANCELLED",
                    Map.of(),
                    true,
                    e);
        }
    }

    private static TaffrailException noSuchPartition(ProducerRecord record, TopicInfo topic) {
        return TaffrailException.of(
                LogError.UNKNOWN_TOPIC,
                "topic '"
                        + record.topic()
                        + "' has no partition "
                        + record.partition().getAsInt()
                        + "; its partition count is "
                        + topic.partitionCount());
    }

    @Override
    public int partitionCount(String topic) {
        return topic(topic).partitionCount();
    }

    @Override
    public Optional<TaffrailException> lastFailure() {
        return writers.values().stream()
                .flatMap(writer -> writer.lastFailure().stream())
                .findFirst();
    }

    @Override
    public void flush() {
        turn.requireOtherThread("flush");
        Waits.await(flushed());
    }

    /** Sends all batches at once, and returns those since the last call. */
    Map<PartitionRef, BatchQueue.Transaction> endTransaction() {
        Map<PartitionRef, BatchQueue.Transaction> ended = new LinkedHashMap<>();
        writers.forEach(
                (partition, writer) ->
                        writer.queue()
                                .endTransaction()
                                .ifPresent(batches -> ended.put(partition, batches)));
        turn.execute(() -> writers.values().forEach(PartitionWriter::pump));
        return ended;
    }

    /** Sends all waiting records. Completes when they are done, with those that failed. */
    private CompletableFuture<Optional<FailedRecords>> flushed() {
        CompletableFuture<Optional<FailedRecords>> flushed = new CompletableFuture<>();
        Runnable flush =
                () -> {
                    List<ProducerBatch> unfinished = new ArrayList<>();
                    writers.values().forEach(writer -> writer.seal(unfinished));
                    var unused = FailedRecords.of(unfinished).thenAccept(flushed::complete);
                    writers.values().forEach(PartitionWriter::pump);
                };
        return turn.execute(flush) ? flushed : CompletableFuture.completedFuture(Optional.empty());
    }

    /** Throws {@link IllegalStateException} if the caller is a callback of this producer. */
    public void requireMayWaitForClose() {
        turn.requireOtherThread("wait for the producer to close");
    }

    @Override
    public void close() {
        close(settings.deliveryTimeout().plus(LONGEST_TICK));
    }

    @Override
    public void close(Duration timeout) {
        if (stopping) {
            return;
        }
        if (Waits.nanos(timeout) > 0) {
            requireMayWaitForClose();
        }
        closed = true;
        boolean hadRecords = !budget.isUnused();
        if (turn.isCurrent()) {
            var unused = stop();
            requireNone(hadRecords);
            return;
        }
        CompletableFuture<Optional<FailedRecords>> flushed = flushed();
        awaitDone(flushed, timeout);
        awaitDone(stop(), STOP_PATIENCE);
        if (!flushed.isDone()) {
            requireNone(hadRecords);
        }
        Optional<FailedRecords> failed = flushed.getNow(Optional.empty());
        if (failed.isPresent()) {
            throw failed.get().atClose();
        }
    }

    /**
     * Reports records whose result is unknown, because a callback occupies the producer's thread.
     */
    private static void requireNone(boolean hadRecords) {
        if (hadRecords) {
            throw closedWhileSending().withMaybeStored();
        }
    }

    /**
     * Waits for a step of closing. An earlier interrupt does not end the wait, because it is the
     * usual reason to close.
     */
    private static void awaitDone(CompletableFuture<?> step, Duration timeout) {
        boolean interrupted = Thread.interrupted();
        try {
            step.get(Waits.nanos(timeout), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            interrupted = true;
        } catch (TimeoutException e) { // the caller fails the remaining records
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Fails the remaining records, and ends the producer's thread. */
    private CompletableFuture<Void> stop() {
        stopping = true;
        connection.metadata().removeListener(onNews);
        onClose.run();
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        Runnable stop =
                () -> {
                    writers.values().forEach(writer -> writer.failAll(closedWhileSending()));
                    context.streams().finish();
                    turn.stop();
                    stopped.complete(null);
                };
        return turn.execute(stop) ? stopped : CompletableFuture.completedFuture(null);
    }

    private void tick() {
        turn.later(tick, this::tick);
        writers.values().forEach(PartitionWriter::tick);
    }

    private void onFenced(Failure failure) {
        fatal = failure.toException("this producer can send no more records");
        writers.values().forEach(writer -> writer.failAll(fatal));
    }

    private void onBug(Throwable bug) {
        fatal =
                new TaffrailException(
                        "the producer stopped because of an unexpected error: " + bug,
                        null,
                        "INTERNAL",
                        Map.of(),
                        false,
                        bug);
        writers.values().forEach(writer -> writer.failAll(fatal));
    }

    private static TaffrailException closedWhileSending() {
        return new TaffrailException(
                "the producer was closed before the record was acknowledged; the record may be stored",
                null,
                "CANCELLED",
                Map.of(),
                false,
                null);
    }
}
