// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TierOption;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.RestoredTopic;
import io.taffrail.client.admin.TopicRestore;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.console.records.ReaderLossWarnings;
import io.taffrail.model.LogError;
import io.taffrail.model.tier.TierId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail topic restore}. */
@Command(
        name = "restore",
        description = {
            "Create a topic from what another cluster has uploaded to this cluster's object store.",
            "It copies no records, and shows the offsets of each partition. Groups and permissions are not"
                    + " restored. 'tier list' shows the topics in a store."
        })
final class TopicRestoreCommand implements Callable<Integer> {
    private static final Duration QUEUES_AT_MOST = Duration.ofSeconds(6);

    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "NAME", converter = TopicName.class, description = "The topic.")
    private String name;

    @Option(
            names = "--tier",
            paramLabel = "UUID",
            converter = TierOption.class,
            description = "Restore this tier, if the store has several topics with the name.")
    private TierId tier;

    @Option(
            names = "--take-over",
            description =
                    "Delete the old objects when they expire, or with the topic. Give it only if the cluster that"
                            + " wrote them is gone for good. It also works for a topic that is restored already.")
    private boolean takeOver;

    @Option(
            names = "--accept-loss",
            description =
                    "Restore the intact records although objects are missing. Also go on although taking over deletes records that were uploaded after an earlier restore, or although a lower retention deletes restored records.")
    private boolean acceptLoss;

    @Option(
            names = {"-r", "--replication-factor"},
            paramLabel = "R",
            description =
                    "Create R replicas of each partition. Default: as before, as soon as there are enough brokers.")
    private Integer replicationFactor;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            completionCandidates = SettingNames.class,
            description = "Replace a stored setting, such as retention.ms=-1. Can be repeated.")
    private Map<String, String> configs = Map.of();

    @Option(names = "--dry-run", description = "Check and show the restore, but change nothing.")
    private boolean dryRun;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = QuantityConverters.Seconds.class,
            defaultValue = "10m",
            description = "Wait at most this long for the cluster. Default: ${DEFAULT-VALUE}.")
    private int timeoutSeconds;

    TopicRestoreCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        timeoutSeconds = atLeastOne("--timeout", timeoutSeconds);
        TopicRestore request = request();
        List<QueueDescription> queues = queues();
        requireNoWorkers(queues, request);
        AdminReply<RestoredTopic> reply = send(request);
        RestoredTopic restored = reply.value();
        if (output.json()) {
            ProtoJson.print(streams.out(), reply);
        } else if (!restored.existed()) {
            TopicTables.restored(restored.topic().partitions()).writeTo(streams.out());
        }
        if (restored.existed()) {
            streams.err()
                    .println(
                            "the topic '%s' exists already, and %s over the objects of tier %s"
                                    .formatted(
                                            name,
                                            dryRun ? "would take" : "has taken",
                                            restored.sourceTierId()));
        } else {
            explain(restored);
            TopicWarnings.ofSettings(name, plainConfigs(), restored.topic().configs())
                    .forEach(streams.err()::warn);
            queues.forEach(queue -> streams.err().warn(effectOn(queue)));
        }
        restored.warnings().forEach(streams.err()::warn);
        return ExitCode.OK;
    }

    /** Refuses to bring back records that workers would run again before anyone can skip them. */
    private void requireNoWorkers(List<QueueDescription> queues, TopicRestore request)
            throws CommandFailedException {
        for (QueueDescription queue : queues) {
            if (queue.workers() > 0
                    && queue.settings().topic().equals(name)
                    && !send(request.withValidateOnly(true)).value().existed()) {
                throw new CommandFailedException(
                        "stop the workers before the restore, because " + effectOn(queue));
            }
        }
    }

    private String effectOn(QueueDescription queue) {
        if (!queue.settings().topic().equals(name)) {
            return "the queue '%s' may count all restored records as dead letters, also redriven ones. 'taffrail topic trim' discards them"
                    .formatted(queue.queue());
        }
        return "the queue '%s' runs all restored records again, also finished ones. To skip them, run 'taffrail queue reset %s --to latest' and then the same with '--to @TIME' after the restore, before its workers start"
                .formatted(queue.queue(), queue.queue());
    }

    /** Returns the queues that use the topic, or warns that they are unknown. */
    private List<QueueDescription> queues() {
        try (TaffrailClient client = connection.open(QUEUES_AT_MOST)) {
            return TaffrailClient.await(client.admin().listQueues()).stream()
                    .filter(queue -> ReaderLossWarnings.uses(queue, name))
                    .map(queue -> TaffrailClient.await(client.admin().describeQueue(queue.queue())))
                    .toList();
        } catch (TaffrailException e) {
            streams.err().warn("cannot tell which queues use it: " + e.getMessage());
            return List.of();
        }
    }

    private TopicRestore request() {
        TopicRestore restore =
                TopicRestore.named(name)
                        .withTakeOver(takeOver)
                        .withAcceptLoss(acceptLoss)
                        .withValidateOnly(dryRun)
                        .withConfigs(plainConfigs());
        if (tier != null) {
            restore = restore.withTierId(tier.toString());
        }
        return replicationFactor == null
                ? restore
                : restore.withReplicationFactor(
                        atLeastOne("--replication-factor", replicationFactor));
    }

    private AdminReply<RestoredTopic> send(TopicRestore restore) throws CommandFailedException {
        try (TaffrailClient client = connection.open(Duration.ofSeconds(timeoutSeconds))) {
            return TaffrailClient.await(
                    RemoteAdmin.of(client.admin()).topics().restoreTopic(restore));
        } catch (TaffrailException e) {
            if (e.is(LogError.UNKNOWN_TOPIC) || e.is(LogError.TOPIC_EXISTS)) {
                // Without the cause, because the usual advice for it is about 'topic create'.
                throw new CommandFailedException(e.getMessage());
            }
            if (!dryRun && e.code().equals("DEADLINE_EXCEEDED")) {
                throw CommandFailedException.withNote(
                        e,
                        "The topic may be restored all the same. Check that with 'taffrail topic describe'");
            }
            throw e;
        }
    }

    private void explain(RestoredTopic restored) {
        long offsets =
                restored.topic().partitions().stream()
                        .flatMap(partition -> partition.offsets().stream())
                        .mapToLong(each -> each.logEndOffset() - each.logStartOffset())
                        .sum();
        streams.err()
                .println(
                        "%s the topic '%s' from tier %s: partitions %d, replicas of each %d, offsets %d"
                                .formatted(
                                        dryRun ? "would restore" : "restored",
                                        name,
                                        restored.sourceTierId(),
                                        restored.topic().partitionCount(),
                                        restored.topic().replicationFactor(),
                                        offsets - restored.skippedOffsets()));
        restored.losses().forEach(streams.err()::warn);
        if (restored.lostOffsets() > 0) {
            streams.err()
                    .println(
                            "warning: %d offsets are lost in all. Readers skip those between intact records"
                                    .formatted(restored.lostOffsets()));
        }
        if (!restored.missingPartitions().isEmpty()) {
            streams.err()
                    .println(
                            "warning: these partitions begin empty, because the store has no manifest of them: "
                                    + TopicTables.list(restored.missingPartitions()));
        }
        if (!takeOver) {
            streams.err()
                    .println(
                            "This cluster only reads the old objects, and never deletes them. If the old cluster still runs,"
                                    + " its retention may delete them. Once it is gone for good, run: taffrail topic restore "
                                    + name
                                    + " --take-over");
            streams.err()
                    .println(
                            "To end a rehearsal, delete the topic here, or later its tier with 'taffrail tier remove'.");
        }
        streams.err()
                .println(
                        "Groups and permissions are not restored, and the last transactions may be incomplete. 'taffrail tier verify' checks all objects. Restart Kafka's consumers of this topic before you produce, or they may skip new records.");
    }

    private Map<String, String> plainConfigs() {
        try {
            return QuantityConverters.plain(configs);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private int atLeastOne(String option, int value) {
        if (value < 1) {
            throw new ParameterException(
                    spec.commandLine(), option + " is " + value + ", but must be at least 1");
        }
        return value;
    }
}
