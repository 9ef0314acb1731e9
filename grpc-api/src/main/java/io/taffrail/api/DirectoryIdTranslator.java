// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.taffrail.model.cluster.DirectoryId;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Converts the id of a data directory, and the incarnation id of a process, to and from their 16
 * bytes in protobuf.
 */
public final class DirectoryIdTranslator {
    private DirectoryIdTranslator() {}

    /**
     * Reads a directory id from 16 bytes.
     *
     * @throws IllegalArgumentException if there are more or fewer bytes
     */
    public static DirectoryId toModel(ByteString bytes) {
        return new DirectoryId(toUuid(bytes));
    }

    /** Reads several ids, like {@link #toModel}. */
    public static List<DirectoryId> toModels(List<ByteString> ids) {
        return ids.stream().map(DirectoryIdTranslator::toModel).toList();
    }

    /**
     * Reads a process's incarnation id from 16 bytes.
     *
     * @throws IllegalArgumentException if there are more or fewer bytes
     */
    public static UUID toUuid(ByteString bytes) {
        if (bytes.size() != DirectoryId.BYTES) {
            throw new IllegalArgumentException(
                    "expected an id of " + DirectoryId.BYTES + " bytes, found " + bytes.size());
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    public static ByteString toProto(DirectoryId id) {
        return toProto(id.uuid());
    }

    public static List<ByteString> toProtos(Collection<DirectoryId> ids) {
        return ids.stream().map(DirectoryIdTranslator::toProto).toList();
    }

    public static ByteString toProto(UUID id) {
        ByteBuffer bytes = ByteBuffer.allocate(DirectoryId.BYTES);
        bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return UnsafeByteOperations.unsafeWrap(bytes.flip());
    }
}
