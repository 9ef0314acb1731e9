// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.ConsentOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Plural;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.cli.reassign.ReplicationFactorChange;
import io.taffrail.cli.reassign.ThrottleOption;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.ConfigEntry;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.console.records.RetentionLossForecast;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail topic alter}. */
@Command(
        name = "alter",
        description = {
            "Change a topic's settings, number of partitions, or replication factor.",
            "It asks first if the topic would keep fewer records, or only one replica.",
            "Settings are changed before partitions are added, and stay changed if adding"
                    + " partitions fails. Partitions cannot be removed. More partitions reorder the"
                    + " records of most keys, so the command asks first if the topic has records. Clients"
                    + " can write and read while replicas are copied. The command shows the new"
                    + " settings."
        })
final class TopicAlterCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;
    @Mixin private ConsentOption consent;

    @Parameters(paramLabel = "NAME", converter = TopicName.class, description = "The topic.")
    private String name;

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "N",
            description = "Increase the number of partitions to N.")
    private Integer partitions;

    @Option(
            names = {"-r", "--replication-factor"},
            paramLabel = "R",
            description =
                    "Change the number of replicas of each partition to R. New replicas are"
                            + " distributed over brokers and racks.")
    private Integer replicationFactor;

    @Mixin private ThrottleOption throttle;

    @Option(
            names = "--watch",
            description = "Wait until the replicas are copied, and show the progress.")
    private boolean watch;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            completionCandidates = SettingNames.class,
            description =
                    "Change a setting, such as retention.ms=7d or segment.bytes=512MiB. Can be"
                            + " repeated.")
    private Map<String, String> set = Map.of();

    @Option(
            names = "--unset",
            paramLabel = "KEY",
            completionCandidates = SettingNames.class,
            description =
                    "Reset a setting to the cluster's default. For retention and compaction, that is the default from the topic's creation. Can be repeated.")
    private Set<String> unset = Set.of();

    TopicAlterCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireSense();
        Map<String, String> configs = plainConfigs();
        try (TaffrailClient client = connection.open()) {
            RemoteAdmin admin = RemoteAdmin.of(client.admin());
            boolean reorders = partitions != null && confirmGrowth(admin);
            consent.require(streams, losses(client, configs), "Change the topic?");
            var replicas = new ReplicationFactorChange(admin, streams, name);
            boolean replicasFirst = replicationFactor != null && isMoreThanNow(admin);
            if (replicasFirst) {
                replicas.begin(replicationFactor, throttle.bytesPerSecond());
            }
            if (!configs.isEmpty() || !unset.isEmpty()) {
                show(TaffrailClient.await(admin.topics().alterTopicConfig(name, configs, unset)));
            }
            if (replicationFactor != null && !replicasFirst) {
                replicas.begin(replicationFactor, throttle.bytesPerSecond());
            }
            if (partitions != null) { // last, so that they get the new number of replicas
                addPartitions(admin, reorders);
            }
            if (watch) {
                replicas.watch();
            }
        }
        return ExitCode.OK;
    }

    /**
     * Returns whether replicas are added. They are then added before the settings change. If
     * replicas are removed, the settings change first, because min.insync.replicas must never
     * exceed the number of replicas.
     */
    private boolean isMoreThanNow(Admin admin) {
        return replicationFactor
                > TaffrailClient.await(admin.describeTopic(name)).replicationFactor();
    }

    private void requireSense() {
        if (partitions == null && replicationFactor == null && set.isEmpty() && unset.isEmpty()) {
            throw wrong(
                    "nothing to change: give --partitions, --replication-factor, --config or --unset");
        }
        requireAtLeastOne("--partitions", partitions);
        requireAtLeastOne("--replication-factor", replicationFactor);
        if (replicationFactor == null && (watch || throttle.bytesPerSecond().isPresent())) {
            throw wrong("--watch and --throttle need --replication-factor");
        }
        Set<String> both = new TreeSet<>(set.keySet());
        both.retainAll(unset);
        if (!both.isEmpty()) {
            throw wrong("--config and --unset both name " + String.join(", ", both));
        }
    }

    private void requireAtLeastOne(String option, Integer value) {
        if (value != null && value < 1) {
            throw wrong(option + " is " + value + ", but must be at least 1");
        }
    }

    private Map<String, String> plainConfigs() {
        try {
            return QuantityConverters.plain(set);
        } catch (IllegalArgumentException e) {
            throw wrong(e.getMessage());
        }
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    private List<String> losses(TaffrailClient client, Map<String, String> configs) {
        List<String> losses = new ArrayList<>();
        Optional<RetentionLossForecast> forecast =
                RetentionLossForecast.of(client, name, configs, unset);
        if (forecast.isPresent() && forecast.get().losses().isEmpty()) {
            streams.err().println(forecast.get().sentence());
        }
        forecast.ifPresent(found -> losses.addAll(found.losses()));
        if (replicationFactor != null
                && replicationFactor == 1
                && TaffrailClient.await(client.admin().describeTopic(name)).partitions().stream()
                        .anyMatch(each -> each.targetReplicaCount() > 1)) {
            losses.add(
                    "topic '%s' would keep only one replica. The others are deleted at once, and can then repair no damage. 'taffrail log verify' finds damage that the brokers have not seen yet"
                            .formatted(name));
        }
        return losses;
    }

    /** Returns whether more partitions reorder records. Fails then, unless the user agrees. */
    private boolean confirmGrowth(RemoteAdmin admin) throws IOException {
        Optional<String> harm =
                TaffrailClient.await(admin.topics().validatePartitions(name, partitions));
        consent.require(streams, harm.stream().toList(), "Add the partitions all the same?");
        return harm.isPresent();
    }

    private void addPartitions(Admin admin, boolean allowReordering) {
        List<PartitionDescription> added =
                TaffrailClient.await(admin.createPartitions(name, partitions, allowReordering));
        streams.err()
                .println(
                        added.isEmpty()
                                ? "the topic already has " + Plural.of(partitions, "partition")
                                : "added partitions "
                                        + added.get(0).partition()
                                        + " to "
                                        + (partitions - 1));
    }

    private void show(List<AdminReply<ConfigEntry>> configs) throws IOException {
        TopicWarnings.ofSettings(name, plainConfigs(), AdminReply.values(configs))
                .forEach(streams.err()::warn);
        if (output.json()) {
            ProtoJson.print(streams.out(), configs);
        } else {
            TopicTables.configs(AdminReply.values(configs)).writeTo(streams.out());
        }
    }
}
