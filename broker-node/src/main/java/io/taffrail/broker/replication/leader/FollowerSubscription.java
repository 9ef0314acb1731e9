// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.broker.replication.api.LeaderOffsets;
import io.taffrail.broker.replication.api.ReplicaSubscription;
import io.taffrail.broker.replication.decide.FollowerAck;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RecentEntries;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;

/**
 * Serves one follower whose subscription the leader has accepted: reads the leader's log for it,
 * and passes its acknowledgements to the leader. It ends with the leader epoch, or when the
 * follower subscribes or registers again.
 */
final class FollowerSubscription implements ReplicaSubscription {
    private final LeaderFollowers leader;
    private final PartitionLog log;
    private final FollowerOpenRequest open;

    FollowerSubscription(LeaderFollowers leader, PartitionLog log, FollowerOpenRequest open) {
        this.leader = leader;
        this.log = log;
        this.open = open;
    }

    @Override
    public Optional<LogFailure> ended() {
        Optional<LogFailure> ended = leader.ended();
        if (ended.isPresent() || leader.holds(open)) {
            return ended;
        }
        return Optional.of(
                LogFailure.of(
                                LogError.STALE_EPOCH,
                                "broker "
                                        + open.brokerId()
                                        + " has subscribed to "
                                        + leader.partition()
                                        + " again, or has registered again")
                        .with("current_epoch", leader.leaderEpoch()));
    }

    @Override
    public long logEndOffset() {
        return log.logEndOffset();
    }

    @Override
    public LogReadResult read(long fromOffset, int maxBytes) throws IOException {
        long end = log.logEndOffset();
        return fromOffset < log.logStartOffset()
                ? log.readVerified(fromOffset, end, maxBytes) // for a follower that begins again
                : log.read(fromOffset, end, maxBytes);
    }

    @Override
    public Optional<RecentEntries> readRecent(
            long fromOffset, int maxBytes, IntFunction<ByteBuffer> memory) {
        return log.readRecent(fromOffset, log.logEndOffset(), maxBytes, memory);
    }

    @Override
    public OptionalInt epochBefore(long fromOffset) {
        return fromOffset == 0 ? OptionalInt.empty() : log.epochOf(fromOffset - 1);
    }

    @Override
    public LeaderOffsets marks() {
        return leader.marks();
    }

    @Override
    public boolean outlastsLeader() {
        return leader.outlastsLeader();
    }

    @Override
    public void acknowledged(long offset, long logStartOffset, long compactedOffset) {
        leader.acknowledged(
                new FollowerAck(
                        open.brokerId(),
                        open.brokerEpoch(),
                        open.subscription(),
                        offset,
                        logStartOffset,
                        compactedOffset));
    }

    @Override
    public void badEntry(long offset) {
        leader.verify(offset);
    }

    @Override
    public void served(long bytes) {
        leader.traffic().onServed(bytes);
    }
}
