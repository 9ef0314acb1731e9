// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.ControllerRef;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.ExitCode;

/** Members of the controllers' Raft group: finds them by node id, and shows them after a change. */
final class QuorumMembers {
    private QuorumMembers() {}

    /**
     * Returns the members with this node id. There are several if the node has had several disks.
     */
    static List<QuorumPeer> ofNode(Admin admin, int nodeId) {
        return TaffrailClient.await(admin.describeQuorum()).peers().stream()
                .filter(peer -> peer.nodeId() == nodeId)
                .toList();
    }

    /**
     * Returns the member with this node id.
     *
     * @param directoryId id of its data directory, or null if the node has only one in the group
     */
    static ControllerRef find(Admin admin, int nodeId, String directoryId)
            throws CommandFailedException {
        if (directoryId != null) {
            return new ControllerRef(nodeId, directoryId);
        }
        List<QuorumPeer> found = ofNode(admin, nodeId);
        if (found.isEmpty()) {
            throw new CommandFailedException(
                    "node "
                            + nodeId
                            + " is not a controller: list the controllers with 'taffrail cluster"
                            + " quorum'");
        }
        if (found.size() > 1) {
            throw new CommandFailedException(
                    "node "
                            + nodeId
                            + " has several data directories in the group: choose one with"
                            + " --directory. 'taffrail cluster quorum' lists them");
        }
        return ref(found.get(0));
    }

    static ControllerRef ref(QuorumPeer peer) {
        return new ControllerRef(peer.nodeId(), peer.directoryId());
    }

    /** Change to the group. Returns the members after the change. */
    interface Change {
        List<AdminReply<QuorumPeer>> make(RemoteAdmin admin) throws IOException;
    }

    /** Runs a change and shows the members after it. */
    static int change(
            CliClientFactory connection, Streams streams, OutputOption output, Change change)
            throws IOException {
        List<AdminReply<QuorumPeer>> peers;
        try (TaffrailClient client = connection.open()) {
            peers = change.make(RemoteAdmin.of(client.admin()));
        }
        show(peers, streams, output);
        return ExitCode.OK;
    }

    private static void show(
            List<AdminReply<QuorumPeer>> peers, Streams streams, OutputOption output)
            throws IOException {
        if (output.json()) {
            ProtoJson.print(streams.out(), peers);
            return;
        }
        TextTable table = new TextTable("NODE", "ROLE", "RAFT", "API", "DIRECTORY");
        for (QuorumPeer peer : AdminReply.values(peers)) {
            table.row(
                    peer.nodeId(),
                    peer.role().name().toLowerCase(Locale.ROOT),
                    peer.raftAddress(),
                    peer.apiAddress(),
                    peer.directoryId());
        }
        table.writeTo(streams.out());
    }
}
