// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.QueueCalls.Redriven;
import io.taffrail.client.control.TaskCalls;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code taffrail queue redrive}. */
@Command(
        name = "redrive",
        description = {
            "Let the dead letters of a work queue become tasks again, with new attempts.",
            "It copies no record, so other readers of the topic get none twice."
        })
final class QueueRedriveCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;
    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "QUEUE", converter = GroupName.class, description = "The queue.")
    private String queue;

    @Option(
            names = "--task",
            paramLabel = "JOB",
            converter = JobName.class,
            description = "Run only this dead letter, at once. Can be repeated. " + JobName.FORM)
    private List<TaskName> jobs = List.of();

    @Option(
            names = {"-k", "--key"},
            paramLabel = "K",
            description = "With --task: run a job only if it has this key.")
    private String key;

    @Option(names = "--dry-run", description = "Check and show the change, but do not make it.")
    private boolean dryRun;

    QueueRedriveCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if (!jobs.isEmpty()) {
            return new QueueJobCommand.Change(
                            queue, TaskCalls.Action.REDRIVE, JobName.withKey(jobs, key), dryRun)
                    .make(connection, output, streams);
        }
        if (key != null) {
            throw new ParameterException(spec.commandLine(), "--key needs --task");
        }
        AdminReply<Redriven> letters =
                connection.ask(admin -> admin.queues().redrive(queue, dryRun));
        if (output.json()) {
            ProtoJson.print(streams.out(), letters);
        }
        streams.err()
                .println(
                        (dryRun
                                        ? "dry run: dead letters that would run again: "
                                        : "dead letters that run again: ")
                                + TextTable.count(
                                        letters.value().count(), letters.value().exact()));
        if (letters.value().count() > 0) {
            streams.err().println("delayed jobs still wait for their time");
        }
        return ExitCode.OK;
    }
}
