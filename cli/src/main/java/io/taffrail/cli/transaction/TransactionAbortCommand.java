// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.transaction;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.client.PartitionRef;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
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

/** Implements {@code taffrail transaction abort}. */
@Command(
        name = "abort",
        description =
                "Close a writer, which aborts all that it has not committed. Its program can open a new one. Give --group, or --force with --topic, --partition and --number.")
final class TransactionAbortCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Spec private CommandSpec spec;

    @Parameters(
            paramLabel = "WRITER",
            converter = WriterId.class,
            description = "The writer, as 'transaction list' shows it.")
    private long writerId;

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            converter = GroupName.class,
            description = "The group of the writer.")
    private String groupId;

    @Option(
            names = "--force",
            description =
                    "Abort in one partition without asking the group's coordinator. Use it only if that is lost for good: if the transaction was committed, this partition loses its records while others keep theirs.")
    private boolean force;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            converter = TopicName.class,
            description = "With --force: abort in this topic.")
    private String topic;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "P",
            converter = IdOption.class,
            description = "With --force: abort in this partition.")
    private Integer partition;

    @Option(
            names = "--number",
            paramLabel = "N",
            converter = IdOption.class,
            description = "With --force: abort the transaction with this number.")
    private Integer number;

    /** Converter for the id of a writer. */
    static final class WriterId implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            try {
                return WriterIds.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    TransactionAbortCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if (force) {
            require(groupId == null, "--force and --group cannot be used together");
            require(
                    topic != null && partition != null && number != null,
                    "--force needs --topic, --partition and --number");
            abortInPartition();
        } else {
            require(
                    topic == null && partition == null && number == null,
                    "--topic, --partition and --number need --force");
            require(
                    groupId != null,
                    "--group is missing; 'taffrail transaction list' shows the writer's group");
            closeWriter();
        }
        return ExitCode.OK;
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private void closeWriter() throws IOException {
        int committed = connection.ask(admin -> admin.abortTransaction(groupId, writerId));
        String writer = WriterIds.format(writerId);
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeStringField("writerId", writer);
                        json.writeNumberField("committedCount", committed);
                    });
        }
        streams.err()
                .println(
                        "closed the writer %s: its transactions from number %d on are aborted"
                                .formatted(writer, committed));
    }

    private void abortInPartition() throws IOException {
        PartitionRef target = PartitionRef.of(topic, partition);
        connection.ask(admin -> admin.forceAbortTransaction(writerId, number, target));
        String writer = WriterIds.format(writerId);
        if (output.json()) {
            JsonLines.print(
                    streams.out(),
                    json -> {
                        json.writeStringField("writerId", writer);
                        json.writeNumberField("number", number);
                        json.writeStringField("topic", topic);
                        json.writeNumberField("partition", partition);
                    });
        }
        streams.err()
                .println(
                        "aborted transaction %d of writer %s in %s"
                                .formatted(number, writer, target));
    }
}
