// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.FollowerAppendResult.BadEntry;
import io.taffrail.logstore.FollowerAppendResult.NewerFormat;
import io.taffrail.logstore.segment.Segment.EntryHeader;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the batches that a follower has received from its leader, and prepares them for one append
 * to its log. Both checksums and the order of offsets and epochs are checked before a byte is
 * written. Offsets have gaps where the leader compacted (P22).
 */
final class FollowerAppend {
    private final TopicPartition partition;
    private final ByteBuffer entries;
    private final int bytes;
    private final List<EntryHeader> headers = new ArrayList<>(1);
    private int lastEpoch = Integer.MIN_VALUE;
    private long endOffset;
    private boolean hasOnlyMarkers = true;

    FollowerAppend(TopicPartition partition, ByteBuffer entries) {
        this.partition = partition;
        this.entries = entries.slice();
        this.bytes = entries.remaining();
    }

    /**
     * Checks the run, which begins at offset {@code from}. Returns the reason to reject it, or
     * empty if it is valid.
     */
    Optional<FollowerAppendResult> check(long from) {
        endOffset = from;
        int at = 0;
        while (at < bytes) {
            EntryCheck check =
                    EntryCheck.check(
                            entries, at, bytes, partition.topicId(), partition.partition());
            if (check == EntryCheck.NEWER_FORMAT) {
                return Optional.of(new NewerFormat(at));
            }
            if (check != EntryCheck.VALID || !rises(at)) {
                return Optional.of(new BadEntry(at, check));
            }
            lastEpoch = RecordBatchLayout.leaderEpoch(entries, at);
            headers.add(new EntryHeader(entries, at));
            hasOnlyMarkers &= TransactionMarkers.isMarker(entries, at);
            endOffset = RecordBatchLayout.endOffset(entries, at);
            at += RecordBatchLayout.entryBytes(entries, at);
        }
        return Optional.empty();
    }

    private boolean rises(int at) {
        return RecordBatchLayout.baseOffset(entries, at) >= endOffset
                && RecordBatchLayout.leaderEpoch(entries, at) >= lastEpoch;
    }

    int lastEpoch() {
        return lastEpoch;
    }

    boolean hasOnlyMarkers() {
        return hasOnlyMarkers;
    }

    boolean isEmpty() {
        return headers.isEmpty();
    }

    /** Returns the leader epoch of the first entry. */
    int firstEpoch() {
        return RecordBatchLayout.leaderEpoch(entries, 0);
    }

    /** Returns each leader epoch that begins in the run, with its first offset. */
    List<OffsetAndEpoch> epochStarts(long from) {
        List<OffsetAndEpoch> starts = new ArrayList<>();
        long offset = from;
        for (EntryHeader header : headers) {
            int epoch = RecordBatchLayout.leaderEpoch(entries, header.at());
            if (starts.isEmpty() || epoch > starts.get(starts.size() - 1).leaderEpoch()) {
                // The epoch begins where the entry before it ends. Its own first entry may begin
                // later, because the leader's compaction can remove the first entries of an epoch,
                // but never the last one.
                starts.add(new OffsetAndEpoch(offset, epoch));
            }
            offset = RecordBatchLayout.endOffset(entries, header.at());
        }
        return starts;
    }

    long firstAppendTimeMs() {
        return RecordBatchLayout.appendTimeMs(entries, 0);
    }

    long bytes() {
        return bytes;
    }

    long endOffset() {
        return endOffset;
    }

    ByteBuffer[] buffers() {
        return new ByteBuffer[] {entries};
    }

    List<EntryHeader> headers() {
        return headers;
    }
}
