// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.PerNameRunner;
import io.taffrail.cli.Streams;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.TaskCalls;
import io.taffrail.console.values.QueueRate;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** Implements {@code taffrail queue pause}, {@code resume} and {@code limit}. */
abstract class QueueControlCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(
            paramLabel = "QUEUE",
            arity = "1..*",
            converter = GroupName.class,
            description = "One or more queues.")
    private List<String> queues;

    private QueueControlCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    abstract CompletableFuture<AdminReply<TaskCalls.Controls>> send(TaskCalls calls, String queue);

    @Command(
            name = "pause",
            description = {
                "Let a work queue deliver no tasks until it is resumed.",
                "Running tasks continue, workers stay connected, and producers can go on. Jobs wait for as long as the pause lasts."
            })
    static final class Pause extends QueueControlCommand {
        Pause(Streams streams, CliClientFactory connection) {
            super(streams, connection);
        }

        @Override
        CompletableFuture<AdminReply<TaskCalls.Controls>> send(TaskCalls calls, String queue) {
            return calls.pause(queue, true);
        }
    }

    @Command(name = "resume", description = "End the pause of a work queue.")
    static final class Resume extends QueueControlCommand {
        Resume(Streams streams, CliClientFactory connection) {
            super(streams, connection);
        }

        @Override
        CompletableFuture<AdminReply<TaskCalls.Controls>> send(TaskCalls calls, String queue) {
            return calls.pause(queue, false);
        }
    }

    @Command(
            name = "limit",
            description = {
                "Limit the rate at which a work queue delivers tasks to all its workers together.",
                "Retries count too. After a quiet time, the tasks of one second can come at once."
            })
    static final class Limit extends QueueControlCommand {
        @Option(
                names = "--rate",
                required = true,
                paramLabel = "RATE",
                converter = Rate.class,
                description =
                        "Tasks in a second, minute, hour or day, such as 100/s or 5/m, or unlimited.")
        private Double perSecond;

        Limit(Streams streams, CliClientFactory connection) {
            super(streams, connection);
        }

        @Override
        CompletableFuture<AdminReply<TaskCalls.Controls>> send(TaskCalls calls, String queue) {
            return calls.limit(queue, perSecond);
        }
    }

    /** Converter for a rate. */
    static final class Rate implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            try {
                return QueueRate.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    @Override
    public Integer call() throws IOException {
        PerNameRunner.run(streams, queues, this::control);
        return ExitCode.OK;
    }

    private void control(String queue) throws IOException {
        AdminReply<TaskCalls.Controls> after = connection.ask(admin -> send(admin.tasks(), queue));
        if (output.json()) {
            ProtoJson.print(streams.out(), after);
        }
        double rate = after.value().ratePerSecond();
        streams.err()
                .println(
                        "queue '%s' is %s%s"
                                .formatted(
                                        queue,
                                        after.value().paused() ? "paused" : "running",
                                        rate == 0
                                                ? ""
                                                : ", with a limit of " + QueueRate.text(rate)));
    }
}
