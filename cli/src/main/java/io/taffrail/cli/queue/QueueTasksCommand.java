// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.TaskDescription;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.TaskCalls;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Implements {@code taffrail queue tasks}. */
@Command(
        name = "tasks",
        description = {
            "List the unfinished jobs of a work queue, or show single jobs in any state.",
            "A job ends as done, cancelled, discarded, skipped or expired. It is unknown if the queue has no history of it."
        })
final class QueueTasksCommand implements Callable<Integer> {
    private static final int USUAL_LIMIT = 100;

    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Spec private CommandSpec spec;

    @Parameters(
            index = "0",
            paramLabel = "QUEUE",
            converter = GroupName.class,
            description = "The queue.")
    private String queue;

    @Parameters(
            index = "1..*",
            paramLabel = "JOB",
            converter = JobName.class,
            description = "Jobs to show. " + JobName.FORM)
    private List<TaskName> jobs = List.of();

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            converter = StateName.class,
            description = "List only these states: unread, delayed, waiting, held, dying or dead.")
    private List<TaskState> states = List.of();

    @Option(
            names = {"-n", "--limit"},
            paramLabel = "N",
            description = "List at most N jobs. Default: " + USUAL_LIMIT + ".")
    private Integer limit;

    @Option(
            names = {"-k", "--key"},
            paramLabel = "K",
            description =
                    "Show the jobs with this key, in any state. Without JOB, a broker reads the whole topic for that.")
    private String key;

    QueueTasksCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    /** Converter for a state that a list can select. */
    static final class StateName implements ITypeConverter<TaskState> {
        @Override
        public TaskState convert(String text) {
            return TaskState.unfinished().stream()
                    .filter(state -> state.name().equalsIgnoreCase(text))
                    .findAny()
                    .orElseThrow(() ->
                            new TypeConversionException(
                                    "expected unread, delayed, waiting, held, dying or dead. To look for a finished job, name it"));
        }
    }

    @Override
    public Integer call() throws IOException {
        if (key != null && jobs.isEmpty()) {
            return findByKey();
        }
        if (!jobs.isEmpty() && (!states.isEmpty() || limit != null)) {
            throw new ParameterException(
                    spec.commandLine(), "--state and --limit select jobs, so they exclude JOB");
        }
        int most = Objects.requireNonNullElse(limit, USUAL_LIMIT);
        if (most < 1 || most == Integer.MAX_VALUE) {
            throw new ParameterException(
                    spec.commandLine(), "--limit must be 1 to " + (Integer.MAX_VALUE - 1));
        }
        List<AdminReply<TaskDescription>> found = new ArrayList<>();
        if (jobs.isEmpty()) {
            found.addAll(
                    connection.ask(
                            admin -> admin.tasks().list(queue, Set.copyOf(states), most + 1)));
        }
        for (List<TaskName> some :
                Lists.partition(JobName.withKey(jobs, key), TaskCalls.MAX_NAMED)) {
            found.addAll(connection.ask(admin -> admin.tasks().describe(queue, some)));
        }
        boolean hasMore = jobs.isEmpty() && found.size() > most;
        write(hasMore ? found.subList(0, most) : found);
        if (hasMore) {
            streams.err()
                    .println(
                            "there are more than %d jobs: raise --limit, or choose a --state"
                                    .formatted(most));
        }
        return ExitCode.OK;
    }

    private int findByKey() throws IOException {
        if (!states.isEmpty() || limit != null) {
            throw new ParameterException(spec.commandLine(), "--key excludes --state and --limit");
        }
        write(
                connection.ask(admin ->
                        admin.tasks().find(queue, key.getBytes(UTF_8), Integer.MAX_VALUE)));
        return ExitCode.OK;
    }

    private void write(List<AdminReply<TaskDescription>> found) throws IOException {
        if (output.json()) {
            ProtoJson.print(streams.out(), found);
            return;
        }
        TextTable table =
                new TextTable(
                        "JOB",
                        "KEY",
                        "STATE",
                        "ATTEMPTS",
                        "DUE",
                        "WORKER",
                        "DEAD LETTER",
                        "LAST ERROR");
        table.omitIfEmpty("KEY", "DUE", "WORKER", "DEAD LETTER", "LAST ERROR");
        for (TaskDescription job : AdminReply.values(found)) {
            table.row(
                    job.name(),
                    job.keyText(),
                    QueueTables.word(job.state()),
                    TaskState.unfinished().contains(job.state()) ? job.attempts() : "",
                    job.due().map(due -> due.truncatedTo(ChronoUnit.SECONDS).toString()).orElse(""),
                    job.worker(),
                    job.letter().map(TaskName::toString).orElse(""),
                    job.lastError());
        }
        table.writeTo(streams.out());
    }
}
