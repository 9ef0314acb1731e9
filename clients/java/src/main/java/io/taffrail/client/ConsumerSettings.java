// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.util.Objects;

/**
 * Settings of a consumer. Immutable.
 *
 * @param maxBufferedBytes maximum size of the records fetched ahead of {@link Consumer#poll}, for
 *     all partitions together, in bytes as stored. Each partition may exceed its share by one
 *     batch, and all together by 32 MiB and one batch. At least 64 KiB, default 32 MiB.
 * @param maxPollRecords maximum number of records that one {@link Consumer#poll} returns; at least
 *     1, default 1000
 * @param outOfRange reaction to a position that is not in the log, or no longer; default {@link
 *     OutOfRangePolicy#FAIL}
 * @param checkCrcs whether the consumer verifies checksums, which otherwise the broker does;
 *     default true
 * @param outOfRangeChosen whether the application has set {@code outOfRange}. If not, {@link
 *     GroupConsumerSettings#withReading} keeps the policy of the group. {@link #equals} ignores it.
 */
public record ConsumerSettings(
        int maxBufferedBytes,
        int maxPollRecords,
        OutOfRangePolicy outOfRange,
        boolean checkCrcs,
        boolean outOfRangeChosen) {
    private static final int LEAST_BUFFERED_BYTES = 64 << 10;

    /** Reactions to a position that is not in the log, or no longer. */
    public enum OutOfRangePolicy {
        /** {@link Consumer#poll} throws until the application seeks or unassigns the partition. */
        FAIL,
        /**
         * Continue at the log start offset. If an unclean election truncated the log, continue at
         * the offset where it was truncated.
         */
        EARLIEST,
        /**
         * Continue at the high watermark. If an unclean election truncated the log, continue at the
         * offset where it was truncated.
         */
        LATEST,
        /**
         * Continue at the nearest record that exists, so that as few records as possible are
         * skipped or repeated.
         */
        NEAREST
    }

    public ConsumerSettings {
        Objects.requireNonNull(outOfRange, "outOfRange");
        SettingRanges.check(
                "maxBufferedBytes", maxBufferedBytes, LEAST_BUFFERED_BYTES, Integer.MAX_VALUE);
        SettingRanges.check("maxPollRecords", maxPollRecords, 1, Integer.MAX_VALUE);
    }

    /** Creates settings with a policy that the application has chosen. */
    public ConsumerSettings(
            int maxBufferedBytes,
            int maxPollRecords,
            OutOfRangePolicy outOfRange,
            boolean checkCrcs) {
        this(maxBufferedBytes, maxPollRecords, outOfRange, checkCrcs, true);
    }

    public static ConsumerSettings defaults() {
        return new ConsumerSettings(32 << 20, 1000, OutOfRangePolicy.FAIL, true, false);
    }

    public ConsumerSettings withMaxBufferedBytes(int value) {
        return new ConsumerSettings(value, maxPollRecords, outOfRange, checkCrcs, outOfRangeChosen);
    }

    public ConsumerSettings withMaxPollRecords(int value) {
        return new ConsumerSettings(
                maxBufferedBytes, value, outOfRange, checkCrcs, outOfRangeChosen);
    }

    public ConsumerSettings withOutOfRange(OutOfRangePolicy value) {
        return new ConsumerSettings(maxBufferedBytes, maxPollRecords, value, checkCrcs);
    }

    public ConsumerSettings withCheckCrcs(boolean value) {
        return new ConsumerSettings(
                maxBufferedBytes, maxPollRecords, outOfRange, value, outOfRangeChosen);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ConsumerSettings that
                && maxBufferedBytes == that.maxBufferedBytes
                && maxPollRecords == that.maxPollRecords
                && outOfRange == that.outOfRange
                && checkCrcs == that.checkCrcs;
    }

    @Override
    public int hashCode() {
        return Objects.hash(maxBufferedBytes, maxPollRecords, outOfRange, checkCrcs);
    }
}
