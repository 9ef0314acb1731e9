// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierEnd;
import io.taffrail.api.internal.v1.TierEpoch;
import io.taffrail.api.internal.v1.TierFooter;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.logstore.LogExport;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.transaction.AbortedRanges;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.Extents;
import io.taffrail.tier.store.Content;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Iterator;
import java.util.List;

/**
 * Upload of committed entries as one data object (S1). Reads them twice, because the digest comes
 * before the bytes, and an object does not fit into memory. For one thread. Blocks.
 */
public final class ObjectUpload {
    /**
     * Entries to upload.
     *
     * @param endOffset end of a closed segment, at most the stable offset
     * @param aborted aborted ranges, taken together with that stable offset
     * @param committed high watermark at that moment, with the epoch of the entry before it
     */
    public record Plan(
            long fromOffset, long endOffset, AbortedRanges aborted, OffsetAndEpoch committed) {}

    /** Object that is in the store, and what a manifest says about it. */
    public record Stored(TierNode node, List<TierEpoch> epochs, TierEnd end) {}

    private final PartitionLog log;
    private final Plan plan;
    private final ChunkReader reader;
    private final MessageDigest digest = Content.newDigest();
    private final ChunkScan scan;

    /**
     * @param isUrgent whether to work without pauses, which delays producers on a busy machine
     */
    public ObjectUpload(PartitionLog log, Plan plan, boolean isUrgent) {
        this.log = log;
        this.plan = plan;
        this.reader = new ChunkReader(log, isUrgent);
        this.scan = new ChunkScan(log, reader, plan.aborted, digest);
    }

    /** Stores the object, and reads its footer back. Call this once. */
    public Stored run(PartitionObjects objects, ObjectName name) throws IOException {
        scan.run(plan.fromOffset, plan.endOffset);
        LogExport.Producers producers = new LogExport(log).producersAt(plan.endOffset);
        ByteBuffer snapshot = producers.snapshot();
        byte[] footer =
                TierFooter.newBuilder()
                        .addAllChunks(scan.chunks())
                        .setProducers(Extents.sectionOf(scan.bytes(), snapshot))
                        .build()
                        .toByteArray();
        TierNode node =
                TierNode.newBuilder()
                        .setName(TierTranslator.toProto(name))
                        .setExtent(
                                Extents.join(
                                        scan.chunks().stream().map(TierChunk::getExtent).toList()))
                        .setIndex(
                                Extents.sectionOf(
                                        scan.bytes() + snapshot.remaining(),
                                        ByteBuffer.wrap(footer)))
                        .build();
        byte[] trailer =
                ByteBuffer.allocate(snapshot.remaining() + footer.length)
                        .put(snapshot)
                        .put(footer)
                        .array();
        objects.store()
                .put(objects.keyOf(node).toString(), new Body(trailer, digest.digest(trailer)));
        var unused = objects.footer(node);
        OffsetAndEpoch proof = producers.inTransaction() ? plan.committed : scan.lastEntry();
        return new Stored(
                node,
                scan.epochs(),
                TierEnd.newBuilder()
                        .setOffset(plan.endOffset)
                        .setLastEpoch(scan.lastEntry().leaderEpoch())
                        .setProofOffset(proof.offset())
                        .setProofEpoch(proof.leaderEpoch())
                        .build());
    }

    private final class Body implements Content {
        private final byte[] trailer;
        private final byte[] md5;

        Body(byte[] trailer, byte[] md5) {
            this.trailer = trailer;
            this.md5 = md5;
        }

        @Override
        public long bytes() {
            return scan.bytes() + trailer.length;
        }

        @Override
        public byte[] md5() {
            return md5.clone();
        }

        @Override
        public InputStream open() {
            return new SequenceInputStream(new Entries(), new ByteArrayInputStream(trailer));
        }
    }

    /** Second reading. It is checked too, because some stores ignore the digest. */
    private final class Entries extends InputStream {
        private final Iterator<TierChunk> chunks = scan.chunks().iterator();
        private ByteBuffer present = ByteBuffer.allocate(0);

        @Override
        public int read() throws IOException {
            return hasMore() ? Byte.toUnsignedInt(present.get()) : -1;
        }

        @Override
        public int read(byte[] target, int from, int length) throws IOException {
            if (!hasMore()) {
                return -1;
            }
            int count = Math.min(length, present.remaining());
            present.get(target, from, count);
            return count;
        }

        private boolean hasMore() throws IOException {
            while (!present.hasRemaining() && chunks.hasNext()) {
                TierChunk chunk = chunks.next();
                present =
                        reader.read(
                                chunk.getExtent().getFirstOffset(),
                                chunk.getExtent().getEndOffset(),
                                chunk.getSection().getBytes());
                if (!Extents.sectionOf(chunk.getSection().getPosition(), present)
                        .equals(chunk.getSection())) {
                    throw new IOException(
                            "the log of " + log.partition() + " has changed during its upload");
                }
            }
            return present.hasRemaining();
        }
    }
}
