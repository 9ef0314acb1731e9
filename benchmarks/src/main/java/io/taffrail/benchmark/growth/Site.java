// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static io.taffrail.api.v1.AdminServiceGrpc.getCreateTopicMethod;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Streams;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.ConnectionPurpose;
import io.taffrail.gateway.Wire;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.security.SecurityFiles;
import io.taffrail.testsupport.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Node in a temporary folder, with clients for its interfaces. Thread-safe once it has started. */
final class Site implements AutoCloseable {
    /** One compiler that starts early, so that the code is as warm at the first size as later. */
    private static final List<String> STEADY =
            List.of(
                    "-Xmx1g",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:CompileThresholdScaling=0.05",
                    "-XX:ReservedCodeCacheSize=128m");

    static final List<String> USUAL = List.of("-Xmx1g");

    final Path folder = Files.createTempDirectory("growth");
    final SecurityFiles security = SecurityFiles.create(folder);
    final HostPort kafkaAddress = FreePorts.next();
    final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();
    private final Deque<Wire> idleWires = new ConcurrentLinkedDeque<>();
    private final AtomicInteger names = new AtomicInteger();
    NodeProcess node;
    Channel channel;
    io.taffrail.client.Admin admin;
    Admin kafka;

    interface Step {
        void run(int number) throws Exception;
    }

    private Site() throws Exception {}

    static Site plain(String... settings) throws Exception {
        return start(STEADY, false, settings);
    }

    static Site secured() throws Exception {
        return start(STEADY, true);
    }

    static Site start(List<String> jvm, boolean secured, String... settings) throws Exception {
        Site site = new Site();
        List<String> all = new ArrayList<>(List.of(settings));
        all.add("kafka.listen=" + site.kafkaAddress);
        all.addAll(secured ? site.security.settings() : List.of());
        if (all.stream().noneMatch(setting -> setting.startsWith("tier.store="))) {
            all.add("tier.store=" + Files.createDirectory(site.store()));
        }
        site.node = site.keep(NodeProcess.start(site.folder, jvm, all));
        Credentials caller = secured ? site.security.administrator() : Credentials.NONE;
        site.channel = site.channel(caller);
        site.admin = site.keep(TaffrailClient.connect(site.settings(caller))).admin();
        site.kafka = site.keep(Admin.create(site.kafkaSettings(caller)));
        return site;
    }

    /** Closes something together with the node. */
    <T extends AutoCloseable> T keep(T resource) {
        opened.push(resource);
        return resource;
    }

    Channel channel(Credentials caller) {
        ClusterConnection connection = keep(new ClusterConnection(settings(caller), Clock.SYSTEM));
        return connection.channels().channel(node.api(), ConnectionPurpose.CONTROL);
    }

    private ClientSettings settings(Credentials caller) {
        return ClientSettings.of(node.api().toString()).withCredentials(caller);
    }

    Map<String, Object> kafkaSettings(Credentials caller) throws IOException {
        Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", "" + kafkaAddress));
        if (caller.tlsCert().isPresent()) {
            all.putAll(
                    Map.of(
                            "security.protocol",
                            "SSL",
                            "ssl.truststore.type",
                            "PEM",
                            "ssl.keystore.type",
                            "PEM"));
            all.put("ssl.truststore.location", caller.tlsCa().orElseThrow().toString());
            all.put("ssl.keystore.certificate.chain", Files.readString(caller.tlsCert().get()));
            all.put("ssl.keystore.key", Files.readString(caller.tlsKey().orElseThrow()));
        }
        return all;
    }

    /** Calls the gRPC API with a request in the text format of protobuf. */
    @FormatMethod
    <Q extends Message, R> R call(MethodDescriptor<Q, R> method, String request, Object... values)
            throws IOException {
        var type =
                ((MethodDescriptor.ReflectableMarshaller<Q>) method.getRequestMarshaller())
                        .getMessageClass();
        CallOptions options =
                CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(Duration.ofMinutes(2));
        return ClientCalls.blockingUnaryCall(
                channel, method, options, TextFormat.parse(request.formatted(values), type));
    }

    /** Sends a request to Kafka's port, and fills in the response. */
    <R extends ApiMessage> R call(ApiMessage request, int version, R response) throws IOException {
        Wire wire = takeWire();
        var _ = wire.call(request, version, response);
        idleWires.push(wire);
        return response;
    }

    boolean produce(MemoryRecords batch) throws IOException {
        Wire wire = takeWire();
        boolean stored = produce(wire, batch);
        idleWires.push(wire);
        return stored;
    }

    /** Writes a batch to partition 0 of the topic {@code out}, and returns whether it is stored. */
    static boolean produce(Wire wire, MemoryRecords batch) throws IOException {
        var partition = new ProduceRequestData.PartitionProduceData().setRecords(batch);
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(
                        new ProduceRequestData.TopicProduceData()
                                .setName("out")
                                .setPartitionData(List.of(partition)));
        var topic = wire.call(request, 9, new ProduceResponseData()).responses().iterator().next();
        return topic.partitionResponses().getFirst().errorCode() == 0;
    }

    private Wire takeWire() throws IOException {
        Wire idle = idleWires.poll();
        return idle != null ? idle : keep(new Wire(kafkaAddress));
    }

    /** Creates a topic if it is missing, with settings as pairs of a name and a value. */
    void topic(String name, int partitions, String... settings) throws IOException {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < settings.length; i += 2) {
            text.append(" configs {key: '%s' value: '%s'}".formatted(settings[i], settings[i + 1]));
        }
        call(
                getCreateTopicMethod(),
                "topic: '%s' partition_count: %d exist_ok: true%s",
                name,
                partitions,
                text);
    }

    String newName() {
        return "new-" + names.incrementAndGet();
    }

    Cpu cpu() {
        return new Cpu(node.pid());
    }

    Path store() {
        return folder.resolve("store");
    }

    /** Returns the megabytes that are left after a full collection. */
    long liveHeap() throws IOException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        Process process =
                new ProcessBuilder("" + jcmd, "" + node.pid(), "GC.class_histogram").start();
        String total = process.inputReader(UTF_8).lines().toList().getLast();
        return Long.parseLong(total.substring(total.lastIndexOf(' ') + 1)) / 1_000_000;
    }

    /** Returns the size of the files below a folder whose path contains a text. */
    static long bytes(Path folder, String part) {
        return Streams.stream(MoreFiles.fileTraverser().breadthFirst(folder))
                .map(Path::toFile)
                .filter(file -> file.isFile() && file.getPath().contains(part))
                .mapToLong(File::length)
                .sum();
    }

    /** Returns a text for each number, joined, for the repeated fields of a request. */
    static String repeat(int from, int to, IntFunction<String> text) {
        return IntStream.range(from, to).mapToObj(text).collect(Collectors.joining(" "));
    }

    /** Runs a step for each number, 16 at a time. */
    static void each(int from, int to, Step step) {
        IntStream.range(from, to)
                .boxed()
                .gather(
                        Gatherers.mapConcurrent(
                                16,
                                number -> {
                                    try {
                                        step.run(number);
                                        return number;
                                    } catch (Exception e) {
                                        throw new IllegalStateException(
                                                "item " + number + ": " + e, e);
                                    }
                                }))
                .forEach(_ -> {});
    }

    /** Returns whether a condition becomes true within a minute. */
    static boolean await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
        while (!condition.call()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            Thread.sleep(100);
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        for (AutoCloseable resource : opened) {
            try {
                resource.close();
            } catch (Exception e) {
                System.err.println("cannot close " + resource + ": " + e);
            }
        }
        MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
}
