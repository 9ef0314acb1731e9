// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.ConfirmationPrompt;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.access.UnenforcedAccessWarnings;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.BackupAdminCalls;
import io.taffrail.client.control.ClusterRestore;
import io.taffrail.client.control.RecoveryPoint;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.console.records.ReaderLossWarnings;
import io.taffrail.model.LogError;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail cluster restore}. */
@Command(
        name = "restore",
        description = {
            "Restore a recovery point in a new cluster that has the former one's tier.store, or one topic in its own cluster.",
            "It shows the point, asks, and waits until all partitions work. Without --take-over it is a rehearsal, which never writes to the store. If it is interrupted, repeat it."
        })
public final class ClusterRestoreCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;
    @Mixin private RecoveryPointOptions choice;
    @Mixin private OutputOption output;

    @Option(
            names = "--take-over",
            description =
                    "Replace the former cluster, which is gone. If it still runs, it stops its backups and uploads.")
    private boolean takeOver;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "NAME",
            converter = TopicName.class,
            description =
                    "Restore only this deleted topic with its groups and queues, in its own cluster, from the newest point that has it.")
    private String topic;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            converter = TopicName.class,
            description =
                    "Restore the records of --topic, which may still exist, into a new topic with this name. Groups and queues do not change.")
    private String copyName;

    @Option(
            names = "--accept-loss",
            description =
                    "Restore although objects are missing or damaged. Their partitions begin after them.")
    private boolean acceptLoss;

    @Option(names = "--force", description = "Take over although another cluster has done so.")
    private boolean force;

    @Option(names = "--dry-run", description = "Check and show the restore, but change nothing.")
    private boolean dryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask.")
    private boolean yes;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = QuantityConverters.Timeout.class,
            defaultValue = "1h",
            description =
                    "Wait at most this long for the check of the store. The fetching of records has no limit. Default: ${DEFAULT-VALUE}.")
    private int timeoutSeconds;

    public ClusterRestoreCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        ClusterRestore request = request();
        var _ =
                connection.ask(
                        admin -> admin.cluster().describe()); // fails soon if there is no cluster
        AdminReply<ClusterRestore.Plan> plan =
                send(calls -> calls.plan(request), "Nothing was changed");
        if (copyName != null) {
            requireCopy(plan.value());
        }
        if (topic != null && !plan.value().resumed()) {
            requireNoOtherQueue(plan.value(), copyName == null ? topic : copyName);
        }
        RestoreReport report = new RestoreReport(streams, request, plan.value());
        if (output.json()) {
            ProtoJson.print(streams.out(), plan);
        } else {
            report.table().writeTo(streams.out());
        }
        streams.out().flush();
        report.explain();
        if (plan.value().users() + plan.value().rules() > 0 && topic == null) {
            try (TaffrailClient client = connection.open()) {
                UnenforcedAccessWarnings.warnings(RemoteAdmin.of(client.admin()), List.of())
                        .forEach(streams.err()::warn);
            }
        }
        if (dryRun) {
            return ExitCode.OK;
        }
        if (!yes) {
            ConfirmationPrompt.requireAlways(streams, "Restore?", "--yes");
        }
        RecoveryPoint point = plan.value().point();
        AdminReply<ClusterRestore.Plan> done =
                send(
                        calls -> calls.restore(request, point),
                        "The restore may have begun. Repeat this command to continue it");
        done.value().losses().stream()
                .filter(loss -> !plan.value().losses().contains(loss))
                .forEach(streams.err()::warn);
        if (topic != null) {
            done.value().warnings().stream()
                    .filter(warning -> !plan.value().warnings().contains(warning))
                    .forEach(streams.err()::warn);
        }
        try (TaffrailClient client = connection.open()) {
            new RestoreProgress(streams, RemoteAdmin.of(client.admin()).backups())
                    .await(acceptLoss);
        }
        report.conclude();
        return ExitCode.OK;
    }

    /** A node of 1.1 ignores the new name, and would restore the topic under its own. */
    private void requireCopy(ClusterRestore.Plan plan) throws CommandFailedException {
        if (!plan.topics().get(0).name().equals(copyName)) {
            throw new CommandFailedException(
                    "this node does not know --as: upgrade all nodes, then run 'taffrail cluster finalize'");
        }
    }

    private void warnOfLaterLetters(QueueDescription queue) {
        if (queue.settings().topic().equals(topic) && queue.deadLetters().orElse(1) > 0) {
            streams.err()
                    .warn(
                            "jobs that have died since then are open again, and a redrive would run them twice. To take back their dead letters, also delete '%s' and restore it with the same --at"
                                    .formatted(queue.settings().deadTopic()));
        }
    }

    /** A queue whose state does not return would take all restored records for new ones. */
    private void requireNoOtherQueue(ClusterRestore.Plan plan, String target) throws IOException {
        try (TaffrailClient client = connection.open()) {
            List<QueueDescription> all = TaffrailClient.await(client.admin().listQueues());
            if (choice.at().isPresent() && copyName == null) {
                all.forEach(this::warnOfLaterLetters);
            }
            List<String> queues =
                    all.stream()
                            .filter(queue -> ReaderLossWarnings.uses(queue, target))
                            .map(QueueDescription::queue)
                            .filter(queue -> !plan.queues().contains(queue))
                            .toList();
            if (!queues.isEmpty()) {
                plan.warnings().forEach(streams.err()::warn);
                throw new CommandFailedException(
                        "all jobs in '%s' would run again, in the queues %s, whose state does not return with it. Delete those queues first, or restore beside them with --as and another name"
                                .formatted(target, String.join(", ", queues)));
            }
        }
    }

    private ClusterRestore request() {
        if (force && !takeOver) {
            throw new ParameterException(spec.commandLine(), "--force needs --take-over");
        }
        if (topic != null && (takeOver || choice.from().isPresent())) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--topic uses the points of this cluster, so it excludes --take-over and --from");
        }
        if (copyName != null && (topic == null || topic.equals(copyName))) {
            throw new ParameterException(
                    spec.commandLine(), "--as needs --topic, and a name that differs from it");
        }
        if (topic != null && copyName == null && choice.isAge()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "an age would choose another point for the next topic that you restore. Give --at "
                            + choice.at().orElseThrow().truncatedTo(ChronoUnit.SECONDS));
        }
        return new ClusterRestore(
                choice.from().map(UUID::toString).orElse(""),
                choice.at(),
                topic == null ? "" : topic,
                copyName == null ? "" : copyName,
                takeOver,
                force,
                acceptLoss);
    }

    private AdminReply<ClusterRestore.Plan> send(
            Function<BackupAdminCalls, CompletableFuture<AdminReply<ClusterRestore.Plan>>> call,
            String noteOnFailure)
            throws CommandFailedException {
        try (TaffrailClient client = connection.open(Duration.ofSeconds(timeoutSeconds))) {
            return TaffrailClient.await(call.apply(RemoteAdmin.of(client.admin()).backups()));
        } catch (TaffrailException e) {
            if (e.is(LogError.TOPIC_EXISTS)) {
                throw new CommandFailedException(
                        e.getMessage()); // the usual advice is about 'topic create'
            }
            throw CommandFailedException.withNote(e, noteOnFailure);
        }
    }
}
