// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import com.google.common.collect.Iterables;
import io.taffrail.controller.ControllerHost;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Fence between the controllers' log and builds that cannot decide all of its commands (P31).
 * Thread-safe.
 *
 * <p>A build before 2.0 skips a command that it does not know, and writes the resulting state into
 * its next snapshot. That controller would differ from the others for good, even after its upgrade.
 * A migration cannot wait until all controllers are upgraded, because one may be gone for good. So:
 *
 * <ol>
 *   <li>The leader raises the format of its data directory before it appends such a command. Older
 *       builds refuse the directory from then on.
 *   <li>From a raised directory, entries and snapshots go to {@code NAME@6} instead of {@code
 *       NAME}. Every older build rejects them as meant for another controller ({@link
 *       AddresseeCheck}). Ratis itself does not read the addressee of these messages.
 *   <li>This build accepts them after it has raised its own directory.
 * </ol>
 */
final class FormatFence {
    private static final int FORMAT = FeatureLevel.MIGRATION;
    private static final ByteString SUFFIX = ByteString.copyFromUtf8("@" + FORMAT);

    private final ControllerHost home;

    FormatFence(ControllerHost home) {
        this.home = home;
    }

    /** Returns the name under which a controller gets messages from behind the fence. */
    static ByteString fenced(ByteString name) {
        return name.concat(SUFFIX);
    }

    /** Raises the fence for this leader's migration, or returns why it must not migrate. Blocks. */
    Optional<String> prepareMigration(MetadataImage image) {
        if (home.format() == FeatureLevel.SERVED) { // a new directory, which has seen no migration
            return Optional.of(
                    "this controller is new, and cannot migrate the older cluster that has elected"
                            + " it. Start it again when the other controllers have migrated. "
                            + FeatureLevel.MIGRATION_STEPS);
        }
        // Older nodes may have started since this node's own start, and even have elected it.
        Optional<String> obstacle = isRaised() ? Optional.empty() : home.obstacleToMigration(image);
        if (obstacle.isPresent()) {
            return obstacle;
        }
        try {
            raise();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("cannot begin the migration: " + e.getMessage());
        }
    }

    /** Raises the format of this node's directory. Blocks for an fsync the first time. */
    void raise() throws IOException {
        if (!isRaised()) {
            home.makeRoom(0);
            home.raiseFormat(FORMAT);
        }
    }

    int format() {
        return home.format();
    }

    private boolean isRaised() {
        return home.format() >= FORMAT;
    }

    /**
     * Addresses a request. The caller has read its entries already, so a command that needs the
     * fence finds it raised.
     */
    AppendEntriesRequestProto address(AppendEntriesRequestProto request) {
        return isRaised()
                ? request.toBuilder().setServerRequest(fenced(request.getServerRequest())).build()
                : request;
    }

    /** Addresses the chunks of a snapshot, each when it is read. */
    Iterable<InstallSnapshotRequestProto> address(Iterable<InstallSnapshotRequestProto> chunks) {
        return isRaised() ? Iterables.transform(chunks, FormatFence::fenced) : chunks;
    }

    private static InstallSnapshotRequestProto fenced(InstallSnapshotRequestProto chunk) {
        return chunk.toBuilder().setServerRequest(fenced(chunk.getServerRequest())).build();
    }

    private static RaftRpcRequestProto fenced(RaftRpcRequestProto header) {
        return header.toBuilder().setReplyId(fenced(header.getReplyId())).build();
    }
}
