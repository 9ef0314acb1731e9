// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.taffrail.api.MessageParts;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Removes the producer ids from entries that a leader sends. Its followers then store the records
 * but know no producers (breaks P23).
 */
public final class NamelessEntries implements UnaryOperator<byte[]> {
    private final Supplier<MetadataImage> image;

    public NamelessEntries(Supplier<MetadataImage> image) {
        this.image = image;
    }

    @Override
    public byte[] apply(byte[] message) {
        ReceivedMessage received = ReceivedMessage.read(new ByteArrayInputStream(message));
        if (received.hasParts()) {
            return applyToEach(received.parts());
        }
        ByteBuffer changed = ByteBuffer.wrap(message.clone());
        int at = entriesAt(message);
        while (at < message.length) {
            takeName(changed, at);
            at += RecordBatchLayout.entryBytes(changed, at);
        }
        return changed.array();
    }

    private byte[] applyToEach(List<ReceivedMessage> parts) {
        ByteArrayOutputStream merged = new ByteArrayOutputStream();
        try {
            for (ReceivedMessage part : parts) {
                MessageParts.writePrefix(part.bytes().size(), merged);
                merged.write(apply(part.bytes().toByteArray()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return merged.toByteArray();
    }

    /** Returns where the batches start. They are the last field of the message. */
    private static int entriesAt(byte[] message) {
        try {
            CodedInputStream fields = CodedInputStream.newInstance(message);
            int at = 0;
            int tag = fields.readTag();
            while (tag != 0
                    && WireFormat.getTagFieldNumber(tag)
                            != ReplicateResponse.BATCHES_FIELD_NUMBER) {
                fields.skipField(tag);
                at = fields.getTotalBytesRead();
                tag = fields.readTag();
            }
            return at;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void takeName(ByteBuffer entry, int at) {
        List<PartitionEntry> owners = new ArrayList<>();
        image.get()
                .forEachPartition(each -> {
                    if (placementCrc(entry, at, each)
                            == RecordBatchLayout.placementCrc32c(entry, at)) {
                        owners.add(each);
                    }
                });
        if (owners.isEmpty()) {
            return; // its topic was deleted meanwhile
        }
        entry.putLong(at + RecordBatchLayout.PRODUCER_ID_POSITION, 0);
        putCrc(
                entry,
                at + RecordBatchLayout.CRC_POSITION,
                RecordBatchLayout.computeBodyCrc(entry, at));
        putCrc(
                entry,
                at + RecordBatchLayout.PLACEMENT_CRC_POSITION,
                placementCrc(entry, at, owners.get(0)));
    }

    private static int placementCrc(ByteBuffer entry, int at, PartitionEntry owner) {
        return RecordBatchLayout.computePlacementCrc(entry, at, owner.topicId(), owner.partition());
    }

    /** Writes a checksum. All stored numbers are little-endian. */
    private static void putCrc(ByteBuffer entry, int position, int crc) {
        entry.putInt(position, Integer.reverseBytes(crc));
    }
}
