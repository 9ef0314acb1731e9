// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail cluster quorum}. */
@Command(
        name = "quorum",
        description = "Show the controllers' Raft group, as reported by the active controller.")
final class ClusterQuorumCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    ClusterQuorumCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        AdminReply<QuorumDescription> quorum =
                connection.ask(admin -> admin.cluster().describeQuorum());
        if (output.json()) {
            ProtoJson.print(streams.out(), quorum);
        } else {
            writeTables(quorum.value());
        }
        return ExitCode.OK;
    }

    private void writeTables(QuorumDescription quorum) throws IOException {
        String head =
                "leader %d, term %d, last log index %d, commit index %d, applied index %d, snapshot index %s%n%n"
                        .formatted(
                                quorum.leaderId(),
                                quorum.term(),
                                quorum.lastLogIndex(),
                                quorum.commitIndex(),
                                quorum.appliedIndex(),
                                quorum.snapshotIndex().isPresent()
                                        ? quorum.snapshotIndex().getAsLong()
                                        : "none");
        streams.out().write(head.getBytes(UTF_8));
        TextTable table =
                new TextTable(
                        "NODE",
                        "ROLE",
                        "RAFT",
                        "API",
                        "MATCH INDEX",
                        "LAG",
                        "LAST HEARD",
                        "DIRECTORY");
        for (QuorumPeer peer : quorum.peers()) {
            table.row(
                    peer.nodeId(),
                    peer.role().name().toLowerCase(Locale.ROOT),
                    peer.raftAddress(),
                    peer.apiAddress(),
                    peer.matchIndex(),
                    peer.lagEntries(),
                    peer.sinceLastContact().map(time -> time.toMillis() + " ms").orElse(""),
                    peer.directoryId());
        }
        table.writeTo(streams.out());
    }
}
