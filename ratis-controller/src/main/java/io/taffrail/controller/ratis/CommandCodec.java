// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.taffrail.api.internal.v1.ControllerCommand;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.BrokenInvariantException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Codec between commands and the entries of the controllers' log. */
final class CommandCodec {
    private CommandCodec() {}

    /** Command with the time at which a controller proposed it. */
    record Stamped(MetadataCommand command, long timeMs) {}

    static ByteString encode(MetadataCommand command, long timeMs) {
        ControllerCommand.Builder entry = ControllerCommand.newBuilder().setTimeMs(timeMs);
        CommandTable.of(command).write(command, entry);
        return entry.build().toByteString();
    }

    /**
     * Reads a command, or returns empty if this version cannot read it. The result is the same on
     * every controller of this version.
     */
    static Optional<Stamped> decode(ByteBuffer bytes) {
        try {
            ControllerCommand entry = ControllerCommand.parseFrom(bytes);
            return CommandTable.of(entry)
                    .map(row -> new Stamped(row.reader().apply(entry), entry.getTimeMs()));
        } catch (InvalidProtocolBufferException
                | IllegalArgumentException
                | BrokenInvariantException e) {
            return Optional.empty();
        }
    }
}
