// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CtrlCSignal;
import io.taffrail.cli.OptionalAnswer;
import io.taffrail.cli.PointInTime;
import io.taffrail.cli.Streams;
import io.taffrail.cli.group.GroupName;
import io.taffrail.cli.topic.TopicName;
import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerSettings;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.console.values.MessageType;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code taffrail consume}: its options. {@link RecordConsumption} does the work. */
@Command(
        name = "consume",
        description = {
            "Write the records of one or more topics to stdout as they arrive, until Ctrl-C.",
            "Records of one partition keep their order. Records of several partitions or topics are mixed. In"
                    + " the format value, each record is followed by \\n. If 'produce' wrote a file"
                    + " to a single partition, --until-end returns it byte for byte. A last line"
                    + " without \\n gets one. If the connection is lost, the command reconnects,"
                    + " without losing or repeating records.",
            "With --group, several of these commands share the records of the topic, and the next"
                    + " one continues where they stopped. Start and stop them at any time. Records"
                    + " that a killed command had not committed are written again by another."
                    + " A record is committed once stdout has taken it, even if the reader of a"
                    + " pipe never processes it."
        })
public final class ConsumeCommand implements Callable<Integer> {
    private static final int MOST_RECORDS_AT_ONCE = 10_000;

    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Parameters(
            paramLabel = "TOPIC",
            arity = "1..*",
            converter = TopicName.class,
            description = "One or more topics.")
    private List<String> topics;

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            converter = GroupName.class,
            description =
                    "Share the records with all other members of this consumer group. --from and"
                            + " --tail apply only if the group has never read the topic.")
    private String group;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "P",
            description =
                    "Read only this partition of each topic. Default: all partitions, also those that are added later.")
    private Integer partition;

    @Option(
            names = "--from",
            paramLabel = "START",
            converter = StartOption.class,
            completionCandidates = StartOption.Words.class,
            description =
                    "Start here in each partition: earliest, latest, an offset, "
                            + PointInTime.FORMS
                            + ". The time can also be a number"
                            + " of seconds or milliseconds since 1970, such as @1767225600."
                            + " Default: earliest.")
    private StartFrom from;

    @Option(
            names = "--tail",
            paramLabel = "N",
            description =
                    "Start N records before the end of each partition. With --group, N offsets.")
    private Long tail;

    @Option(
            names = {"-n", "--max-records"},
            paramLabel = "N",
            description = "Stop after N records in total.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(
            names = {"-e", "--until-end"},
            description =
                    "Stop where the partitions ended when the command started. With --group,"
                            + " stop when the group has come that far; records that arrive"
                            + " meanwhile may be written too. Waits for transactions that were open at the start.")
    private boolean untilEnd;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            description =
                    "Like --until-end, but stop each partition at its first record with this timestamp or a later one: "
                            + PointInTime.FORMS
                            + ". Not with --group.")
    private String until;

    @Option(
            names = {"-o", "-f", "--format", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "value",
            completionCandidates = FormatNames.class,
            description = {
                "Output format: ${COMPLETION-CANDIDATES}, or a template. json prints one object per"
                        + " line, with keys and values in base64. base64 prints one value per line."
                        + " A template has fields in braces, such as '{offset} {key}: {value}'. The"
                        + " fields are "
                        + RecordTemplate.FIELDS
                        + ". Write {{ or }} for a brace, and \\t, \\n, \\r, \\0 or \\\\ for special"
                        + " characters. Each record ends with a newline. Default: ${DEFAULT-VALUE}."
            })
    private String format;

    @Option(
            names = {"-K", "--key-separator"},
            paramLabel = "S",
            converter = SeparatorOption.class,
            defaultValue = "\t",
            showDefaultValue = Visibility.NEVER,
            description =
                    "Write S between key and value in the format key-value. Records without a key"
                            + " are written without S. \\t is a tab. Default: a tab.")
    private String keySeparator;

    @Mixin private TypeOptions types;

    @Option(
            names = "--value-form",
            paramLabel = "FORM",
            description =
                    "Show each value on one line as: fields (protobuf by field numbers), text, integer, hex, or auto (whichever fits). Default: byte for byte.")
    private PayloadFormat valueForm;

    @Option(
            names = "--key-form",
            paramLabel = "FORM",
            description = "Show each key in one of the forms of --value-form.")
    private PayloadFormat keyForm;

    @Option(
            names = "--text-headers",
            description =
                    "In the format json, also show the value of each header as text, in its field valueJson. Use it to read the errors of dead letters. --value-form text and auto include this.")
    private boolean textHeaders;

    public ConsumeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        topics = topics.stream().distinct().toList();
        requireSense();
        OptionalLong endTimeMs = endTimeMs();
        RecordFormat recordFormat = recordFormat();
        try (TaffrailClient client = connection.open()) {
            if (group != null) {
                consumeInGroup(client, recordFormat);
                return ExitCode.OK;
            }
            List<PartitionRef> partitions = partitions(client);
            try (Consumer consumer =
                            client.newConsumer(
                                    ConsumerSettings.defaults()
                                            .withMaxPollRecords(MOST_RECORDS_AT_ONCE));
                    CtrlCSignal interruption = CtrlCSignal.listen(streams, consumer::wakeup)) {
                Map<PartitionRef, Long> ends = ends(client, partitions);
                if (partition == null && !hasEnd()) {
                    topics.forEach(topic -> consumer.assignAll(topic, start()));
                } else {
                    tellOfSkipped(RecordConsumption.assign(consumer, partitions, start(), ends));
                }
                WaitNotice notice =
                        startNotice(ends, consumer::highWatermark, consumer::lastFailure);
                try (notice) {
                    new RecordConsumption(consumer, recordFormat, maxRecords, endTimeMs)
                            .run(streams.out(), interruption::asked);
                }
            }
        }
        return ExitCode.OK;
    }

    private void consumeInGroup(TaffrailClient client, RecordFormat recordFormat)
            throws IOException {
        Map<PartitionRef, Long> ends = ends(client, partitions(client));
        if ((from != null || tail != null) && hasPosition(client)) {
            streams.err()
                    .println(
                            "the group continues at its position: %s applies only to its first start. 'taffrail group reset' moves it"
                                    .formatted(from != null ? "--from" : "--tail"));
        }
        Predicate<GroupConsumer> atEnd =
                untilEnd ? GroupUntilEndCheck.ofAll(client.admin(), group, ends) : member -> false;
        GroupConsumerSettings settings =
                GroupConsumerSettings.defaults().withAutoCommit(false).withStart(start());
        GroupConsumer consumer = client.newGroupConsumer(group, topics, settings);
        // The member must leave first: after a signal, closing the interruption ends the process.
        try (CtrlCSignal interruption = CtrlCSignal.listen(streams, consumer::wakeup);
                consumer) {
            WaitNotice notice = startNotice(ends, consumer::highWatermark, consumer::lastFailure);
            try (notice) {
                new GroupConsumption(consumer, recordFormat, maxRecords)
                        .run(streams, () -> interruption.asked() || atEnd.test(consumer));
            }
        }
    }

    private WaitNotice startNotice(
            Map<PartitionRef, Long> ends,
            Function<PartitionRef, OptionalLong> readableEnd,
            Supplier<Optional<TaffrailException>> lastFailure) {
        OpenTransactionWait open = new OpenTransactionWait(ends, readableEnd);
        return WaitNotice.start(streams.err(), () -> lastFailure.get().or(open::find));
    }

    private Map<PartitionRef, Long> ends(TaffrailClient client, List<PartitionRef> partitions) {
        if (!hasEnd()) {
            return Map.of();
        }
        try (Consumer lookup = client.newConsumer()) {
            return lookup.endOffsets(partitions);
        }
    }

    private void tellOfSkipped(List<PartitionRef> partitions) {
        if (!partitions.isEmpty()) {
            String names =
                    partitions.stream()
                            .map(PartitionRef::toString)
                            .collect(Collectors.joining(", "));
            streams.err().println("skipped partitions that end before the start offset: " + names);
        }
    }

    private boolean hasPosition(TaffrailClient client) {
        return OptionalAnswer.of(client.admin().describeGroup(group)).stream()
                .flatMap(found -> found.partitions().stream())
                .anyMatch(each -> each.hasOffset() && topics.contains(each.partition().topic()));
    }

    private void requireSense() {
        if (partition != null && partition < 0) {
            throw wrong("--partition must not be negative");
        }
        if (group != null && partition != null) {
            throw wrong("--group cannot be used with --partition");
        }
        if (group != null && from instanceof StartFrom.AtOffset) {
            throw wrong(
                    "--group cannot start at an offset: first run"
                            + " 'taffrail group reset GROUP --topic TOPIC --to OFFSET'");
        }
        if (textHeaders && !format.equals("json")) {
            throw wrong(
                    "--text-headers needs --format json. In a template, {headers} is text already");
        }
        if (tail != null && from != null) {
            throw wrong("--from and --tail cannot be used together");
        }
        if (maxRecords < 0 || (tail != null && tail < 0)) {
            throw wrong("--max-records and --tail must not be negative");
        }
    }

    private OptionalLong endTimeMs() {
        if (until == null) {
            return OptionalLong.empty();
        }
        if (group != null) {
            throw wrong("--group cannot be used with --until");
        }
        long end;
        try {
            end =
                    PointInTime.read(until)
                            .orElseThrow(() -> wrong("--until must be " + PointInTime.FORMS));
        } catch (TypeConversionException e) {
            throw wrong("--until: " + e.getMessage());
        }
        if (from instanceof StartFrom.AtTimestamp start && start.timestampMs() >= end) {
            throw wrong("--until must be later than --from");
        }
        if (end > System.currentTimeMillis()) {
            streams.err()
                    .warn("--until is in the future, but the command stops at the present end");
        }
        return OptionalLong.of(end);
    }

    private boolean hasEnd() {
        return untilEnd || until != null;
    }

    private StartFrom start() {
        if (tail != null) {
            return StartFrom.lastRecords(tail);
        }
        return from == null ? StartFrom.earliest() : from;
    }

    private Optional<PayloadDecoder> decoder(
            String part, PayloadFormat form, Optional<MessageType> type) {
        if (form != null && type.isPresent()) {
            throw wrong("--%1$s-form and --%1$s-type cannot be used together".formatted(part));
        }
        return type.map(known -> PayloadFormat.AUTO)
                .or(() -> Optional.ofNullable(form))
                .map(chosen -> new PayloadDecoder(chosen, type));
    }

    private RecordFormat recordFormat() throws IOException {
        RecordTypes known = types.read();
        KeyOrValueFormatter.Both parts =
                KeyOrValueFormatter.Both.of(
                        decoder("key", keyForm, known.key()),
                        decoder("value", valueForm, known.value()),
                        streams.err()::println);
        try {
            return FormatNames.formatOf(
                    format,
                    keySeparator.getBytes(UTF_8),
                    parts,
                    textHeaders
                            || valueForm == PayloadFormat.TEXT
                            || valueForm == PayloadFormat.AUTO);
        } catch (IllegalArgumentException e) {
            throw wrong("--format: " + e.getMessage());
        }
    }

    private List<PartitionRef> partitions(TaffrailClient client) throws IOException {
        List<PartitionRef> all = new ArrayList<>();
        for (String topic : topics) {
            all.addAll(partitions(client, topic));
        }
        return all;
    }

    private List<PartitionRef> partitions(TaffrailClient client, String topic) throws IOException {
        OptionalInt wanted = partition == null ? OptionalInt.empty() : OptionalInt.of(partition);
        int count = TopicCheck.requirePartition(client.admin(), topic, wanted).partitionCount();
        return partition != null
                ? List.of(PartitionRef.of(topic, partition))
                : IntStream.range(0, count).mapToObj(p -> PartitionRef.of(topic, p)).toList();
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
