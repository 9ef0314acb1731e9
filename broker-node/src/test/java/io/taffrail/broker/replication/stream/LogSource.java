// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.api.LeaderOffsets;
import io.taffrail.broker.replication.api.ReplicaSubscription;
import io.taffrail.broker.replication.api.ReplicationSource;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.transport.stream.LogQueues;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;

/**
 * Leadership over a real log with one follower, whose acknowledgements set the high watermark.
 * Thread-safe.
 */
final class LogSource implements ReplicationSource {
    private final PartitionLog log;
    private volatile boolean outlastsLeader = true;
    private final LogQueues queues = new LogQueues(ForkJoinPool.commonPool());
    private final int leaderEpoch;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<FollowerOpenRequest> opens = new CopyOnWriteArrayList<>();
    private final List<Long> acknowledged = new CopyOnWriteArrayList<>();
    private final List<Long> badEntries = new CopyOnWriteArrayList<>();
    private volatile long current = -1; // the current subscription
    private volatile Optional<LogFailure> ended = Optional.empty();
    private volatile boolean broken;
    private volatile boolean memoryExhausted;
    private volatile Optional<LogFailure> refusal = Optional.empty();

    LogSource(PartitionLog log, int leaderEpoch) {
        this.log = log;
        this.leaderEpoch = leaderEpoch;
    }

    // Called by tests

    /** Appends one record with a value of {@code valueBytes}. */
    void append(int valueBytes, long seed) {
        Logs.append(log, leaderEpoch, valueBytes, seed);
        tell();
    }

    void end(LogError error) {
        ended = Optional.of(LogFailure.of(error, "the leadership is over"));
        tell();
    }

    /** Makes every read throw an exception that only a bug would cause. */
    void breakReads(boolean value) {
        broken = value;
    }

    /** Makes every read throw Netty's error for missing direct memory. */
    void exhaustMemory(boolean value) {
        memoryExhausted = value;
    }

    /** Refuses all subscriptions with this failure, until it is set to empty. */
    void refuse(Optional<LogFailure> failure) {
        refusal = failure;
    }

    void advanceLogStart(long offset) {
        try {
            log.advanceLogStart(offset);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        tell();
    }

    private void tell() {
        listeners.forEach(Runnable::run);
    }

    // State for tests

    PartitionLog log() {
        return log;
    }

    List<FollowerOpenRequest> opens() {
        return opens;
    }

    /** Returns the acknowledged offsets, in order of arrival. */
    List<Long> acknowledged() {
        return acknowledged;
    }

    List<Long> badEntries() {
        return badEntries;
    }

    int listenerCount() {
        return listeners.size();
    }

    // ReplicationSource

    @Override
    public TopicPartition partition() {
        return log.partition();
    }

    @Override
    public LogQueues queues() {
        return queues;
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public synchronized FollowerOpenOutcome open(FollowerOpenRequest open) {
        opens.add(open);
        if (ended.or(() -> refusal).isPresent()) {
            return new FollowerOpenOutcome.Refused(ended.or(() -> refusal).get());
        }
        if (open.subscription() <= current) {
            return new FollowerOpenOutcome.Refused(
                    LogFailure.of(LogError.STALE_EPOCH, "an older open"));
        }
        if (open.logEndOffset() < log.logStartOffset()) {
            try {
                return new FollowerOpenOutcome.Restart(log.restartPoint());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        if (open.lastEpoch().isPresent()) {
            Optional<OffsetAndEpoch> end = log.endOfEpoch(open.lastEpoch().getAsInt());
            if (end.isEmpty()) {
                return new FollowerOpenOutcome.Diverged(OptionalInt.empty(), log.logStartOffset());
            }
            if (end.get().leaderEpoch() != open.lastEpoch().getAsInt()
                    || end.get().offset() < open.logEndOffset()) {
                return new FollowerOpenOutcome.Diverged(
                        OptionalInt.of(end.get().leaderEpoch()), end.get().offset());
            }
        }
        current = open.subscription();
        return new FollowerOpenOutcome.Accepted(new OneSubscription(open.subscription()));
    }

    @Override
    public ListenerRegistration subscribeReplication(Runnable listener) {
        Runnable own = new Runnable() { // a new object, because lambdas may be shared
                    @Override
                    public void run() {
                        listener.run();
                    }
                };
        listeners.add(own);
        return () -> listeners.remove(own);
    }

    /** Behaves like a leader whose ISR has only its minimum size. */
    void shrinkToMinIsr() {
        outlastsLeader = false;
        tell();
    }

    private final class OneSubscription implements ReplicaSubscription {
        private final long number;

        OneSubscription(long number) {
            this.number = number;
        }

        @Override
        public Optional<LogFailure> ended() {
            return ended.isPresent() || number == current
                    ? ended
                    : Optional.of(
                            LogFailure.of(LogError.STALE_EPOCH, "a newer subscription is open"));
        }

        @Override
        public long logEndOffset() {
            return log.logEndOffset();
        }

        @Override
        public LogReadResult read(long fromOffset, int maxBytes) throws IOException {
            if (broken) {
                throw new IllegalStateException("a planted bug");
            }
            if (memoryExhausted) {
                throw new OutOfMemoryError("Cannot reserve 1 bytes of direct memory");
            }
            return log.read(fromOffset, Long.MAX_VALUE, maxBytes);
        }

        @Override
        public OptionalInt epochBefore(long fromOffset) {
            return fromOffset <= log.logStartOffset()
                    ? OptionalInt.empty()
                    : log.epochOf(fromOffset - 1);
        }

        @Override
        public void served(long bytes) {}

        @Override
        public LeaderOffsets marks() {
            return new LeaderOffsets(
                    OptionalLong.of(log.highWatermark()), log.logStartOffset(), 0, 0);
        }

        @Override
        public void acknowledged(long offset, long logStartOffset, long compactedOffset) {
            if (number == current) {
                acknowledged.add(offset);
                log.advanceHighWatermark(offset);
                tell();
            }
        }

        @Override
        public boolean outlastsLeader() {
            return outlastsLeader;
        }

        @Override
        public void badEntry(long offset) {
            badEntries.add(offset);
        }
    }
}
