// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OptionalAnswer;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.StandardOutput.ReaderGoneException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.SupportedClusterCheck;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.client.admin.TopicSummary;
import io.taffrail.model.LogError;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail cluster check}. */
@Command(
        name = "check",
        description = {
            "Check whether planned work would stop writes or take the controllers' majority.",
            "It changes nothing. The exit code is 1 if the work is not safe. Outages that a healthy"
                    + " cluster has too, such as of a topic with one replica, are only warnings."
        })
final class ClusterCheckCommand implements Callable<Integer> {

    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Mixin private OutputOption output;

    @Option(names = "--restart", description = "Check a restart of one node after the other.")
    private boolean restart;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Check the removal of the nodes with ids from N on.")
    private Integer nodes;

    @Option(
            names = "--controllers",
            paramLabel = "N",
            description =
                    "Check that the nodes with ids from N on can do without the role controller.")
    private Integer controllers;

    ClusterCheckCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if (!restart && nodes == null && controllers == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "nothing to check: give --restart, --nodes or --controllers");
        }
        int keptNodes = atLeastOne("--nodes", nodes);
        int keptControllers = Math.min(keptNodes, atLeastOne("--controllers", controllers));
        MaintenanceRisks risks;
        try (TaffrailClient client = connection.open()) {
            Admin admin = client.admin();
            ClusterDescription cluster = SupportedClusterCheck.describe(admin);
            risks =
                    MaintenanceRisks.ofRemoval(cluster, keptNodes)
                            .and(MaintenanceRisks.ofLostVotes(cluster, keptControllers));
            if (restart) {
                risks =
                        risks.and(
                                MaintenanceRisks.ofRestart(
                                        cluster, quorum(cluster, admin), topics(admin)));
            }
        }
        try {
            show(risks);
        } catch (ReaderGoneException e) {
            // The exit code still reports the result.
        }
        return risks.obstacles().isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    /** Returns the value of an option, or a number above all ids if it is not given. */
    private int atLeastOne(String option, Integer value) {
        if (value != null && value < 1) {
            throw new ParameterException(
                    spec.commandLine(), option + " is " + value + ", but must be at least 1");
        }
        return value == null ? Integer.MAX_VALUE : value;
    }

    private static List<TopicDescription> topics(Admin admin) {
        List<TopicDescription> topics = new ArrayList<>();
        for (TopicSummary topic : TaffrailClient.await(admin.listTopics("", true))) {
            try {
                topics.add(TaffrailClient.await(admin.describeTopic(topic.topic())));
            } catch (TaffrailException e) {
                if (!e.is(LogError.UNKNOWN_TOPIC)) { // it may have been deleted meanwhile
                    throw e;
                }
            }
        }
        return topics;
    }

    private void show(MaintenanceRisks risks) throws IOException {
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeBooleanField("safe", risks.obstacles().isEmpty());
                        write(json, "reasons", risks.obstacles());
                        write(json, "warnings", risks.warnings());
                    });
            return;
        }
        StringBuilder text =
                new StringBuilder(risks.obstacles().isEmpty() ? "safe\n" : "not safe:\n");
        risks.obstacles()
                .forEach(each -> text.append("  ").append(PlainText.line(each)).append('\n'));
        risks.warnings()
                .forEach(
                        each -> text.append("warning: ").append(PlainText.line(each)).append('\n'));
        streams.out().write(text.toString().getBytes(UTF_8));
    }

    private static void write(JsonGenerator json, String name, List<String> texts)
            throws IOException {
        json.writeFieldName(name);
        json.writeArray(texts.toArray(String[]::new), 0, texts.size());
    }

    /** Returns the controllers' state, or empty if no active controller answers in time. */
    private static Optional<QuorumDescription> quorum(ClusterDescription cluster, Admin admin) {
        return cluster.activeControllerId().isPresent()
                ? OptionalAnswer.of(admin.describeQuorum())
                : Optional.empty();
    }
}
