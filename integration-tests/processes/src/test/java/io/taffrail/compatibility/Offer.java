// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import io.taffrail.client.Consumer;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.workload.Deadline;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;

/** Names that a build offers to its users, each as one line of text. */
final class Offer {
    /** Packages for programs; the others of these modules are internal (ARCHITECTURE.md). */
    static final List<String> PACKAGES =
            List.of(
                    "io.taffrail.client",
                    "io.taffrail.client.admin",
                    "io.taffrail.client.testing",
                    "io.taffrail.logstore",
                    "io.taffrail.logstore.files",
                    "io.taffrail.logstore.inspect");

    private static final Pattern COMMAND = Pattern.compile("^function _picocli_(\\w+)\\(\\).*");
    private static final Pattern OPTIONS =
            Pattern.compile("^ *local (flag_opts|arg_opts)=\"(.*)\"$");
    private static final Pattern OPTION = Pattern.compile("-[\\w-]+");
    private static final Pattern SETTING = Pattern.compile("^\\| `([a-z0-9.]+)` \\|.*");
    private static final Pattern METRIC = Pattern.compile("^([a-z_]+)(?:\\{(.*)})? .*");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"[^\"]*\"");

    private Offer() {}

    /** Returns the options of all commands, from the output of {@code taffrail completion}. */
    static SortedSet<String> options(String completion) {
        SortedSet<String> options = new TreeSet<>();
        String command = "";
        for (String line : completion.lines().toList()) {
            Matcher function = COMMAND.matcher(line);
            Matcher names = OPTIONS.matcher(line);
            if (function.matches()) {
                command = function.group(1).replace('_', ' ');
                options.add(command);
            } else if (names.matches()) {
                String value = names.group(1).equals("arg_opts") ? " VALUE" : "";
                Matcher name = OPTION.matcher(names.group(2));
                while (name.find()) {
                    options.add(command + " " + name.group() + value);
                }
            }
        }
        return options;
    }

    /** Returns the keys in the tables of {@code docs/reference/configuration.md}. */
    static SortedSet<String> settings(String page) {
        return page.lines()
                .map(SETTING::matcher)
                .filter(Matcher::matches)
                .map(row -> row.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns the metrics of a node, each with the names of its labels. Leaves out those that exist
     * only after a garbage collection.
     */
    static SortedSet<String> metrics(NodeProcess node) throws IOException {
        return node.get("/metrics")
                .body()
                .lines()
                .map(METRIC::matcher)
                .filter(Matcher::matches)
                .filter(line -> !line.group(1).startsWith("jvm_gc_pause_"))
                .map(Offer::metric)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String metric(Matcher line) {
        String labels = line.group(2) == null ? "" : line.group(2);
        return line.group(1)
                + LABEL.matcher(labels)
                        .results()
                        .map(label -> " " + label.group(1))
                        .sorted()
                        .collect(Collectors.joining());
    }

    /** Returns the answers of a node to requests, each {@code code path}. */
    static SortedSet<String> routes(NodeProcess node, SortedSet<String> known) throws IOException {
        SortedSet<String> answers = new TreeSet<>();
        for (String each : known) {
            String path = each.substring(each.indexOf(' ') + 1);
            answers.add(node.get(path).statusCode() + " " + path);
        }
        return answers;
    }

    /** Returns each version of each request that a gateway names in its answer to ApiVersions. */
    static SortedSet<String> kafkaRequests(HostPort gateway) throws IOException {
        try (Socket socket = new Socket(gateway.host(), gateway.port())) {
            socket.setSoTimeout(60_000);
            // Size, key 18, version 0, correlation id, empty client id.
            socket.getOutputStream()
                    .write(
                            HexFormat.of()
                                    .parseHex("0000000a" + "0012" + "0000" + "00000001" + "0000"));
            DataInputStream answer = new DataInputStream(socket.getInputStream());
            answer.skipNBytes(10); // size, correlation id, error code
            SortedSet<String> requests = new TreeSet<>();
            for (int left = answer.readInt(); left > 0; left--) {
                String name = ApiKeys.forId(answer.readShort()).name;
                IntStream.rangeClosed(answer.readShort(), answer.readShort())
                        .forEach(version -> requests.add(name + " " + version));
            }
            return requests;
        }
    }

    /** Returns the arguments of a command line in {@code exit-codes.txt}. */
    static String[] arguments(String line) {
        return Pattern.compile(" ").splitAsStream(line).skip(1).toArray(String[]::new);
    }

    /** Returns the line with another exit code. */
    static String withExitCode(String line, int code) {
        return code + line.substring(line.indexOf(' '));
    }

    /** Stores and reads a record, so that the node has all of its metrics. */
    static void use(NodeProcess node, String topic) throws Exception {
        storeAndRead(node, topic);
        awaitMetric(node, "taffrail_group_lag", topic);
        awaitMetric(node, "taffrail_queue_retention_used_ratio", topic);
        awaitMetric(node, "taffrail_queue_dead_letters", topic);
    }

    private static void awaitMetric(NodeProcess node, String name, String label) throws Exception {
        Deadline.await(
                label + " has the metric " + name,
                () ->
                        node.get("/metrics")
                                .body()
                                .lines()
                                .anyMatch(line -> line.startsWith(name) && line.contains(label)));
    }

    /**
     * Creates a topic with a record, a group of the same name, and the queue {@code TOPIC-queue}.
     */
    static void storeAndRead(NodeProcess node, String topic) {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                Producer producer = client.newProducer();
                Consumer consumer = client.newConsumer()) {
            TaffrailClient.await(client.admin().createTopic(NewTopic.named(topic)));
            TaffrailClient.await(producer.send(ProducerRecord.of(topic, "any")));
            consumer.assign(PartitionRef.of(topic, 0), StartFrom.earliest());
            while (consumer.poll(Duration.ofSeconds(1)).isEmpty()) {
                // a new topic may need a moment
            }
            try (GroupConsumer member = client.newGroupConsumer(topic, List.of(topic))) {
                member.commit(member.poll(Duration.ofSeconds(60)).get(0));
            }
            createQueue(client, topic + "-queue", topic);
        }
    }

    static void createQueue(TaffrailClient client, String queue, String topic) {
        TaffrailClient.await(
                client.admin().createQueue(queue, QueueSettings.of(topic), StartFrom.earliest()));
    }
}
