// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.taffrail.api.BatchChecksum;
import io.taffrail.api.FetchMethod;
import io.taffrail.api.v1.Compression;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchClose;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.kafka.memory.Memory;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Fetch stream of one connection, with a slot for each partition. It reads ahead of the client. Its
 * records are a cache: a slot is dropped when memory is short or the client asks for another
 * offset, and opened again on demand. For the caller's thread.
 */
public final class Reads implements AutoCloseable {
    /**
     * Size of the buffered records at which the stream is no longer read. Credit cannot limit it,
     * because each slot may get one batch.
     */
    private static final int MAX_BUFFERED_BYTES = 4 << 20;

    /** Small enough that the next response is in flight while one is converted. */
    private static final int RESPONSE_BYTES = 512 << 10;

    private static final int MAX_SLOTS = 10_000;

    /** Estimated memory of a slot without records. */
    private static final int SLOT_BYTES = 512;

    private static final List<Compression> WITHOUT_ZSTD =
            List.of(
                    Compression.COMPRESSION_GZIP,
                    Compression.COMPRESSION_SNAPPY,
                    Compression.COMPRESSION_LZ4);

    /** Function that turns the records of a response into the client's format. */
    public interface Converter {
        ByteBuffer convert(FetchResponse response, long fromOffset, boolean usesAppendTime)
                throws RefusedException;
    }

    /**
     * Partition that a client asks for.
     *
     * @param leaderEpoch newest epoch that the client knows, or a negative number
     */
    public record Wish(
            Partition partition, long offset, int leaderEpoch, int maxBytes, Isolation isolation) {}

    private final Caller caller;
    private final Memory memory;
    private final Converter converter;
    private final Map<Partition, ReadSlot> byPartition = new HashMap<>();
    private final Map<Integer, ReadSlot> byNumber = new HashMap<>();
    private List<ReadSlot> wanted = List.of();
    private Runnable onChange = () -> {};
    private Link link; // null until it is needed
    private int lastNumber;
    private boolean
            metDamage; // from then on the broker verifies too, and so has the damage repaired
    private long bufferedBytes;

    public Reads(Caller caller, Memory memory, Converter converter) {
        this.caller = caller;
        this.memory = memory;
        this.converter = converter;
    }

    /**
     * Begins to serve a request, and returns a slot for each wish. The partitions must differ.
     *
     * @param onChange called when a slot may have changed, until {@link #finish}
     */
    public List<ReadSlot> begin(List<Wish> wishes, boolean acceptsZstd, Runnable onChange) {
        this.onChange = onChange;
        // Less for each connection while memory is short, so that few slots must be dropped.
        long free = memory.fetched().limitBytes() - memory.fetched().takenBytes();
        long shareBytes = Math.min(MAX_BUFFERED_BYTES, free / 4) / Math.max(1, wishes.size());
        wanted =
                wishes.stream()
                        .map(
                                wish ->
                                        serve(
                                                wish,
                                                Math.max(
                                                        1,
                                                        Math.min(shareBytes, 2L * wish.maxBytes)),
                                                acceptsZstd))
                        .toList();
        readOn();
        return wanted;
    }

    private ReadSlot serve(Wish wish, long creditBytes, boolean acceptsZstd) {
        ReadSlot slot = byPartition.get(wish.partition);
        if (slot != null
                && (slot.offset != wish.offset
                        || slot.isolation != wish.isolation
                        || slot.leaderEpoch().orElse(wish.leaderEpoch) < wish.leaderEpoch)) {
            drop(slot);
            slot = null;
        }
        if (slot == null) {
            slot = open(wish, creditBytes, acceptsZstd);
        } else if (slot.failure == null && slot.grantedBytes <= creditBytes / 2) {
            send(
                    FetchRequest.newBuilder()
                            .setSlot(slot.number)
                            .setDemand(
                                    Demand.newBuilder().setBytes(creditBytes - slot.grantedBytes)));
            slot.grantedBytes = creditBytes;
        }
        slot.wanted = true;
        slot.recentlyWanted = true;
        return slot;
    }

    private ReadSlot open(Wish wish, long creditBytes, boolean acceptsZstd) {
        lastNumber = lastNumber % Integer.MAX_VALUE + 1;
        ReadSlot slot = new ReadSlot(wish.partition, lastNumber, wish.offset, wish.isolation);
        if (wish.offset < 0) {
            slot.failure = LogFailure.of(LogError.OFFSET_OUT_OF_RANGE, "the offset is negative");
        } else if (wish.partition.number() < 0) {
            slot.failure = LogFailure.of(LogError.UNKNOWN_TOPIC, "the partition is negative");
        } else if (byPartition.size() >= MAX_SLOTS || !memory.fetched().tryTake(SLOT_BYTES)) {
            slot.failure = noRoom();
        } else {
            byPartition.put(slot.partition, slot);
            byNumber.put(slot.number, slot);
            slot.grantedBytes = creditBytes;
            FetchOpen.Builder open =
                    FetchOpen.newBuilder()
                            .setTopic(wish.partition.topic())
                            .setPartition(wish.partition.number())
                            .setStart(
                                    StartPosition.newBuilder()
                                            .setPosition(
                                                    Position.newBuilder().setOffset(wish.offset)))
                            .setMaxResponseBytes(
                                    Math.max(1, Math.min(RESPONSE_BYTES, wish.maxBytes)))
                            .setMaxMessageBytes(memory.maxBatchBytes())
                            .setIsolation(wish.isolation)
                            .setIncludeEnds(true)
                            .setVerifiesChecksums(!metDamage)
                            .addAllAcceptCompression(acceptsZstd ? List.of() : WITHOUT_ZSTD)
                            .setDemand(Demand.newBuilder().setBytes(creditBytes));
            if (wish.leaderEpoch >= 0) {
                open.setLeaderEpoch(wish.leaderEpoch);
            }
            send(FetchRequest.newBuilder().setSlot(slot.number).setOpen(open));
        }
        return slot;
    }

    private static LogFailure noRoom() {
        return LogFailure.of(
                LogError.OVERLOADED, "the gateway has no room for more partitions or records");
    }

    private void send(FetchRequest.Builder request) {
        if (link == null) {
            link = new Link();
        }
        link.call.sendMessage(request.build());
    }

    /**
     * Removes records from a slot. They stay charged to {@link Memory#fetched}, and the caller
     * releases them.
     *
     * @param atLeastOne whether to return the first chunk even if it is larger than {@code
     *     maxBytes}
     */
    public List<ByteBuffer> take(ReadSlot slot, long maxBytes, boolean atLeastOne) {
        List<ByteBuffer> taken = new ArrayList<>();
        long bytes = 0;
        while (!slot.chunks.isEmpty()
                && ((atLeastOne && taken.isEmpty())
                        || bytes + slot.chunks.element().bytes().remaining() <= maxBytes)) {
            ReadSlot.Chunk chunk = slot.chunks.remove();
            taken.add(chunk.bytes());
            bytes += chunk.bytes().remaining();
            slot.offset = chunk.nextOffset();
            slot.grantedBytes -= chunk.costBytes();
            slot.bufferedCostBytes -= chunk.costBytes();
        }
        slot.bufferedBytes -= bytes;
        bufferedBytes -= bytes;
        return taken;
    }

    /** Ends the request that {@link #begin} began. */
    public void finish() {
        onChange = () -> {};
        wanted.forEach(slot -> slot.wanted = false);
        wanted = List.of();
        readOn();
    }

    /** Closes a slot, and discards its records. */
    public void drop(ReadSlot slot) {
        if (!byPartition.remove(slot.partition, slot)) {
            return;
        }
        stopReading(slot);
        memory.fetched().release(SLOT_BYTES + slot.bufferedBytes);
        bufferedBytes -= slot.bufferedBytes;
        slot.bufferedBytes = 0;
        slot.chunks.clear();
    }

    /** Closes a slot at the broker, unless it has ended there. */
    private void stopReading(ReadSlot slot) {
        if (byNumber.remove(slot.number) != null) {
            send(
                    FetchRequest.newBuilder()
                            .setSlot(slot.number)
                            .setClose(FetchClose.getDefaultInstance()));
        }
    }

    /** Drops the slots that no request has named since the last call. */
    public void dropUnused() {
        dropIf(slot -> !slot.wanted && !slot.recentlyWanted);
        byPartition.values().forEach(slot -> slot.recentlyWanted = false);
        readOn();
    }

    private void dropIf(Predicate<ReadSlot> condition) {
        byPartition.values().stream().filter(condition).toList().forEach(this::drop);
    }

    /**
     * Requests the next response if there is room for it. Makes room if a request waits behind
     * records of other partitions.
     */
    private void readOn() {
        if (link == null || link.requested) {
            return;
        }
        while (bufferedBytes >= MAX_BUFFERED_BYTES
                && !wanted.isEmpty()
                && wanted.stream().allMatch(slot -> slot.chunks.isEmpty())) {
            drop(
                    Collections.max(
                            byPartition.values(),
                            Comparator.comparingLong(ReadSlot::bufferedBytes)));
        }
        if (bufferedBytes < MAX_BUFFERED_BYTES) {
            link.requested = true;
            link.call.request(1);
        }
    }

    private void receive(ReadSlot slot, FetchResponse response) {
        if (response.hasOpened()) {
            slot.opened = response.getOpened();
        }
        if (response.hasClosed()) {
            byNumber.remove(slot.number);
            slot.failure = Failures.of(response.getClosed());
            return;
        }
        slot.noteEnds(response);
        slot.logStartOffset = response.getLogStartOffset();
        long nextOffset = response.getNext().getOffset();
        if (nextOffset <= slot.receivedOffset) {
            slot.grantedBytes -= response.getCostBytes();
            return;
        }
        try {
            verify(response);
            ByteBuffer bytes =
                    converter.convert(
                            response, slot.receivedOffset, slot.opened.getUsesAppendTime());
            if (!memory.fetched().tryTake(bytes.remaining())) {
                throw new RefusedException(noRoom());
            }
            slot.chunks.add(new ReadSlot.Chunk(bytes, nextOffset, response.getCostBytes()));
            slot.receivedOffset = nextOffset;
            slot.bufferedCostBytes += response.getCostBytes();
            slot.bufferedBytes += bytes.remaining();
            bufferedBytes += bytes.remaining();
        } catch (RefusedException e) {
            stopReading(slot);
            slot.failure = e.failure();
        }
    }

    /** Verifies the batches, because the conversion would give damaged ones a valid checksum. */
    private void verify(FetchResponse response) throws RefusedException {
        for (RecordBatch batch : response.getBatchesList()) {
            if (BatchChecksum.isWrong(batch)) {
                LogError error = metDamage ? LogError.CORRUPT_LOG : LogError.RECONNECT;
                metDamage = true;
                throw new RefusedException(
                        LogFailure.of(
                                error,
                                "the batch at offset "
                                        + batch.getBaseOffset()
                                        + " has a wrong checksum"));
            }
        }
    }

    @Override
    public void close() {
        byNumber.clear();
        dropIf(slot -> true);
        if (link != null) {
            link.call.cancel("the connection needs this stream no longer", null);
            link = null;
        }
    }

    private final class Link extends ClientCall.Listener<FetchResponse> {
        private final ClientCall<FetchRequest, FetchResponse> call =
                caller.stream(FetchMethod.METHOD, this);
        private boolean requested;

        @Override
        public void onMessage(FetchResponse response) {
            requested = false;
            ReadSlot slot = link == this ? byNumber.get(response.getSlot()) : null;
            if (slot != null) {
                receive(slot, response);
                if (slot.wanted) {
                    onChange.run();
                }
            }
            readOn();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (link == this) {
                link = null;
                LogFailure failure = Failures.of(status.asRuntimeException(trailers));
                byNumber.values().forEach(slot -> slot.failure = failure);
                byNumber.clear();
                onChange.run();
            }
        }
    }
}
