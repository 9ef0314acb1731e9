// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;

/**
 * History of what clients sent, received as answers, and read. Records at once what no correct
 * cluster can show.
 */
public final class SimHistory {
    /** Partition and offset of a record. */
    public record Place(int partition, long offset) implements Comparable<Place> {
        @Override
        public int compareTo(Place other) {
            return partition != other.partition
                    ? Integer.compare(partition, other.partition)
                    : Long.compare(offset, other.offset);
        }
    }

    /** Exclusive end of records that the leader of an epoch has acknowledged. */
    record End(int leaderEpoch, long offset) {}

    private final IntToLongFunction committedEnd;
    private final Map<Integer, End> ends = new TreeMap<>(); // by partition
    private boolean endsMayFall;
    private boolean lossy;
    private final Map<String, Integer> sent = new LinkedHashMap<>(); // record → partition
    private final Map<Place, String> seen = new TreeMap<>(); // acknowledged or read
    private final Map<String, Place> places = new LinkedHashMap<>(); // of all that were seen
    private final Map<String, Place> acknowledged = new LinkedHashMap<>();
    private final Map<Place, String> read = new TreeMap<>();
    private final Map<Integer, Long> deleting = new TreeMap<>(); // records before it may be gone
    private final Map<Integer, Long> deleted = new TreeMap<>(); // records before it are gone
    private final List<String> anomalies = new ArrayList<>();

    /**
     * @param committedEnd exclusive end of what any leader has ever committed, by partition
     */
    public SimHistory(IntToLongFunction committedEnd) {
        this.committedEnd = committedEnd;
    }

    void sent(String record, int partition) {
        sent.putIfAbsent(record, partition);
    }

    void acknowledged(String record, int partition, long offset) {
        Place place = new Place(partition, offset);
        acknowledged.put(record, place);
        seen("acknowledged", record, place);
    }

    void acknowledgedTo(int partition, End end) {
        ends.put(partition, end);
    }

    /** Notes that acknowledged records may be lost, so that their offsets get other records. */
    public void allowLoss() {
        lossy = true;
    }

    public boolean isLossy() {
        return lossy;
    }

    /** Returns the end of the last acknowledged record. */
    End lastEnd(int partition) {
        return ends.getOrDefault(partition, new End(0, 0));
    }

    /**
     * Notes that a disk was set back, so that a leader may lack acknowledged records for a while
     * (I6).
     */
    void diskSetBack() {
        endsMayFall = true;
    }

    /**
     * Checks the high watermark that a reader got in {@code leaderEpoch} or later. A leader that
     * knows none reports its log start (P13).
     *
     * @param before result of {@link #lastEnd} when the reader sent its request
     */
    void reportedEnd(End before, int leaderEpoch, long logStartOffset, long highWatermark) {
        if (!endsMayFall
                && leaderEpoch >= before.leaderEpoch()
                && highWatermark > logStartOffset
                && highWatermark < before.offset()) {
            anomaly("P28: a reader got the end %d after %s".formatted(highWatermark, before));
        }
    }

    void read(String record, int partition, long offset) {
        Place place = new Place(partition, offset);
        read.put(place, record);
        seen("read", record, place);
    }

    public void uploaded(String record, int partition, long offset) {
        seen("uploaded", record, new Place(partition, offset));
    }

    /** Notes a record that a worker has received, or that has become a dead letter. */
    public void delivered(String record, Place place) {
        seen("delivered", record, place);
    }

    private void seen(String how, String record, Place place) {
        if (place.offset() >= committedEnd.applyAsLong(place.partition())) {
            anomalies.add(
                    "I4: %s was %s at %s, which no leader has committed"
                            .formatted(record, how, place));
        }
        Integer partition = sent.get(record);
        if (partition == null || partition != place.partition()) {
            anomalies.add("phantom: %s was %s at %s".formatted(record, how, place));
        }
        String other = seen.putIfAbsent(place, record);
        if (!lossy && other != null && !other.equals(record)) {
            anomalies.add(
                    "two records at %s: %s, and %s was %s".formatted(place, other, record, how));
        }
        Place elsewhere = places.putIfAbsent(record, place);
        if (!lossy && elsewhere != null && !elsewhere.equals(place)) {
            anomalies.add(
                    "doubled: %s is at %s, and was %s at %s"
                            .formatted(record, elsewhere, how, place));
        }
    }

    public void anomaly(String what) {
        anomalies.add(what);
    }

    /** Notes a request to delete all records before an offset. */
    public void deleting(int partition, long beforeOffset) {
        deleting.merge(partition, beforeOffset, Math::max);
    }

    /**
     * Notes that the request was answered. From now on no leader may return these records (P16).
     */
    public void deleted(int partition, long logStartOffset) {
        deleted.merge(partition, logStartOffset, Math::max);
    }

    /** Returns the highest offset at which the partition may start. */
    public long mayBeginAt(int partition) {
        return deleting.getOrDefault(partition, 0L);
    }

    /** Returns the lowest offset at which the partition may start. */
    long beginsAt(int partition) {
        return deleted.getOrDefault(partition, 0L);
    }

    /** Returns the acknowledged records that were not read at the end, except deleted ones. */
    public List<String> lost() {
        return acknowledged.entrySet().stream()
                .filter(each -> !mayBeDeleted(each.getValue()))
                .filter(each -> !each.getKey().equals(read.get(each.getValue())))
                .map(each -> "lost: " + each.getKey() + " at " + each.getValue())
                .toList();
    }

    private boolean mayBeDeleted(Place place) {
        return place.offset() < mayBeginAt(place.partition());
    }

    /** Forgets all reads so far. */
    void forgetReads() {
        read.clear();
    }

    /** Returns what no correct cluster can show. */
    public List<String> anomalies() {
        return anomalies;
    }

    /** Returns the exclusive end of the acknowledged records of a partition. */
    public long acknowledgedEnd(int partition) {
        return acknowledged.values().stream()
                .filter(place -> place.partition() == partition)
                .mapToLong(place -> place.offset() + 1)
                .max()
                .orElse(0);
    }

    public int acknowledgedCount() {
        return acknowledged.size();
    }

    /** Returns the acknowledged records and their positions. */
    public Map<String, Place> acknowledged() {
        return acknowledged;
    }
}
