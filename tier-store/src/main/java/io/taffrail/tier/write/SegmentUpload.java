// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.tier.bucket.PartitionObjects;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Upload of closed segments, as the data objects that one manifest adds (S1). After a failure, it
 * continues where it was (S2). For one thread at a time. Blocks.
 */
public final class SegmentUpload {
    private static final long MIN_OBJECT_BYTES = 64 << 10;
    private static final long MAX_OBJECT_BYTES = 128 << 20;

    private final PartitionLog log;
    private final ObjectUpload.Plan plan;
    private final boolean isUrgent;
    private final long objectBytes;
    private final List<ObjectUpload> begun = new ArrayList<>();
    private boolean needsNewPlan;
    private volatile boolean isCancelled;

    /**
     * @param isUrgent whether to work without pauses, which delays producers on a busy machine
     */
    public SegmentUpload(PartitionLog log, ObjectUpload.Plan plan, boolean isUrgent) {
        this.log = log;
        this.plan = plan;
        this.isUrgent = isUrgent;
        this.objectBytes = objectBytesOf(log);
    }

    /**
     * Follows the present {@code segment.bytes}, so that an operator can lower it to a proxy's
     * limit, also for closed segments.
     */
    private static long objectBytesOf(PartitionLog log) {
        return Math.max(MIN_OBJECT_BYTES, Math.min(MAX_OBJECT_BYTES, log.config().segmentBytes()));
    }

    /** Stores the objects that the store lacks, and returns all in the order of their offsets. */
    public List<ObjectUpload.Stored> run(PartitionObjects objects, Supplier<ObjectName> names)
            throws IOException {
        List<ObjectUpload.Stored> stored = new ArrayList<>();
        for (long next = plan.fromOffset(); next < plan.endOffset(); ) {
            if (isCancelled) {
                throw new IOException("the upload of " + log.partition() + " was cancelled");
            }
            if (stored.size() == begun.size()) {
                begun.add(scanFrom(next, objects, names.get()));
            }
            ObjectUpload.Stored object = begun.get(stored.size()).store();
            stored.add(object);
            next = object.end().getOffset();
        }
        return stored;
    }

    private ObjectUpload scanFrom(long offset, PartitionObjects objects, ObjectName name)
            throws IOException {
        ObjectUpload.Plan rest =
                new ObjectUpload.Plan(offset, plan.endOffset(), plan.aborted(), plan.committed());
        try {
            return ObjectUpload.scan(log, rest, objectBytes, isUrgent, objects, name);
        } catch (IOException e) {
            // Lasting damage must not send the earlier objects again and again.
            needsNewPlan = !hasBegun() || e instanceof SliceRevokedException;
            throw e;
        }
    }

    /** Lets the upload fail before its next object. For any thread. */
    public void cancel() {
        isCancelled = true;
    }

    /** Returns whether the store may have some of the objects. */
    public boolean hasBegun() {
        return !begun.isEmpty();
    }

    /** Returns whether another attempt is useless, because the log or its settings have changed. */
    public boolean isOutdated() {
        return needsNewPlan
                || objectBytes != objectBytesOf(log)
                || begun.stream().anyMatch(ObjectUpload::hasLostEntries);
    }
}
