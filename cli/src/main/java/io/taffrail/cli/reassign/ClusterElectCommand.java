// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.Election;
import io.taffrail.client.admin.ElectionResult;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.ReplicaDescription;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail cluster elect}. */
@Command(
        name = "elect",
        description = {
            "Elect the preferred leaders, or the broker given with --leader.",
            "By default only in-sync replicas are elected, so that no records are lost. For"
                    + " partitions without a leader, --unclean elects other replicas too."
        })
public final class ClusterElectCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;
    @Mixin private PartitionOptions partitions;

    @Option(
            names = "--leader",
            paramLabel = "ID",
            converter = IdOption.class,
            description = "Elect this broker. Default: the preferred leader of each partition.")
    private Integer leaderId;

    @Option(
            names = "--unclean",
            description =
                    "Elect any running replica for partitions that have no leader. If a partition's"
                            + " leader lacks committed records, choose with --leader the replica"
                            + " whose records to keep. ACKNOWLEDGED RECORDS MAY BE LOST.")
    private boolean unclean;

    public ClusterElectCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        requireSense();
        List<AdminReply<ElectionResult>> results = new ArrayList<>();
        try (TaffrailClient client = connection.open()) {
            if (partitions.topic().isPresent()) {
                results.addAll(ofNamed(client.admin()));
            } else {
                electAll(client.admin(), results);
            }
        } catch (TaffrailException e) {
            if (!results.isEmpty()) {
                show(results);
            }
            throw e;
        }
        show(results);
        return AdminReply.values(results).stream().allMatch(result -> result.error().isEmpty())
                ? ExitCode.OK
                : ExitCode.SOFTWARE;
    }

    private void requireSense() {
        partitions.fault().ifPresent(this::refuse);
        if (partitions.topic().isEmpty() && (unclean || leaderId != null)) {
            refuse("--unclean and --leader need --topic");
        }
    }

    private void refuse(String message) {
        throw new ParameterException(spec.commandLine(), message);
    }

    private List<AdminReply<ElectionResult>> ofNamed(Admin admin) {
        Election election =
                new Election(
                        unclean ? Election.Type.UNCLEAN : Election.Type.CLEAN,
                        unclean ? undecided(admin) : partitions.expand(admin),
                        leaderId == null ? OptionalInt.empty() : OptionalInt.of(leaderId));
        List<PartitionRef> skipped =
                partitions.named().stream()
                        .filter(each -> !election.partitions().contains(each))
                        .toList();
        if (!skipped.isEmpty() || election.partitions().isEmpty()) {
            streams.err()
                    .warn(
                            "--unclean elects only where a sound leader is missing, so it skips "
                                    + (skipped.isEmpty() ? "all partitions" : skipped));
        }
        return election.partitions().isEmpty() ? List.of() : elect(admin, election);
    }

    private static List<AdminReply<ElectionResult>> elect(Admin admin, Election election) {
        return TaffrailClient.await(RemoteAdmin.of(admin).reassignments().elect(election));
    }

    /**
     * Returns the partitions without a leader, and those whose leader lacks committed records that
     * another replica has.
     */
    private List<PartitionRef> undecided(Admin admin) {
        String topic = partitions.topic().orElseThrow();
        return TaffrailClient.await(admin.describeTopic(topic)).partitions().stream()
                .filter(partition -> partition.leaderId().isEmpty() || hasSuspectLeader(partition))
                .map(partition -> PartitionRef.of(topic, partition.partition()))
                .filter(partitions.filter())
                .toList();
    }

    private static boolean hasSuspectLeader(PartitionDescription partition) {
        return partition.replicas().stream()
                .filter(replica -> replica.brokerId() == partition.leaderId().orElseThrow())
                .anyMatch(replica -> replica.state() == ReplicaDescription.State.SUSPECT);
    }

    /**
     * Elects the preferred leaders of all partitions. Repeats the call, because one call handles a
     * limited number of partitions.
     *
     * @param results receives the results of each call, so that they can be shown if a later one
     *     fails
     */
    private static void electAll(Admin admin, List<AdminReply<ElectionResult>> results) {
        List<AdminReply<ElectionResult>> some;
        do {
            some = elect(admin, Election.ofPreferred(List.of()));
            results.addAll(some);
        } while (AdminReply.values(some).stream().anyMatch(ElectionResult::changed));
    }

    private void show(List<AdminReply<ElectionResult>> replies) throws IOException {
        List<ElectionResult> results = AdminReply.values(replies);
        if (output.json()) {
            ProtoJson.print(streams.out(), replies, ElectionResult::error);
        } else if (!results.isEmpty()) {
            table(results).writeTo(streams.out());
        }
        for (ElectionResult result : results) {
            result.error().ifPresent(error -> streams.err().println(error.getMessage()));
        }
        long changed = results.stream().filter(ElectionResult::changed).count();
        streams.err().println("partitions with a new leader: " + changed);
    }

    private static TextTable table(List<ElectionResult> results) {
        TextTable table = new TextTable("PARTITION", "LEADER", "EPOCH", "CHANGED");
        for (ElectionResult result : results) {
            table.row(
                    result.partition(),
                    result.leaderId().isPresent() ? result.leaderId().getAsInt() : "",
                    result.leaderEpoch(),
                    result.changed() ? "yes" : "no");
        }
        return table;
    }
}
