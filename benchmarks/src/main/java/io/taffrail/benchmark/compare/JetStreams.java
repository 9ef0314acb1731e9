// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamSubscription;
import io.nats.client.Message;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.PullSubscribeOptions;
import io.nats.client.api.AckPolicy;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.StreamConfiguration;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Pull consumers of NATS JetStream. Streams keep acknowledged messages, as the other products do,
 * which is faster than deleting each.
 */
final class JetStreams implements QueueProduct {
    /** System property with the path of {@code nats-server}. */
    private static final String SERVER = "compare.nats";

    private static final int NODES = 3;
    private static final int MAX_UNACKNOWLEDGED = 10_000;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final List<HostPort> addresses;
    private final List<Process> nodes = new ArrayList<>();
    private Connection connection; // null until the nodes have started
    private int names;
    private int workers;

    private JetStreams(List<HostPort> addresses) {
        this.addresses = addresses;
    }

    static JetStreams start(Path folder) throws Exception {
        JetStreams cluster = new JetStreams(Stream.generate(FreePorts::next).limit(NODES).toList());
        List<String> routes =
                Stream.generate(() -> "nats://" + FreePorts.next()).limit(NODES).toList();
        for (int id = 0; id < NODES; id++) {
            Path home = Files.createDirectories(folder.resolve("node-" + id));
            HostPort address = cluster.addresses.get(id);
            List<String> command =
                    List.of(
                            System.getProperty(SERVER),
                            "--jetstream",
                            "--store_dir=" + home,
                            "--name=node-" + id,
                            "--addr=" + address.host(),
                            "--port=" + address.port(),
                            "--cluster_name=bench",
                            "--cluster=" + routes.get(id),
                            "--routes=" + String.join(",", routes));
            cluster.nodes.add(
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(home.resolve("server.log").toFile())
                            .start());
        }
        Bench.await("the nodes accept a stream", cluster::storesAStream);
        return cluster;
    }

    private boolean storesAStream() throws Exception {
        try {
            connection = connection == null ? connect(0) : connection;
            create(false).delete();
            return true;
        } catch (IOException | JetStreamApiException e) {
            return false;
        }
    }

    private Connection connect(int node) throws IOException, InterruptedException {
        return Nats.connect(
                Options.builder()
                        .server("nats://" + addresses.get(node))
                        .errorListener(new ErrorListener() {})
                        .build());
    }

    @Override
    public String title() {
        return "JetStream";
    }

    @Override
    public List<ProcessHandle> servers() {
        return nodes.stream().map(Process::toHandle).toList();
    }

    @Override
    public Queue create(boolean isBulk) throws IOException, JetStreamApiException {
        String name = "bench-" + ++names;
        var streams = connection.jetStreamManagement();
        streams.addStream(
                StreamConfiguration.builder().name(name).subjects(name).replicas(NODES).build());
        streams.addOrUpdateConsumer(
                name,
                ConsumerConfiguration.builder()
                        .durable(name)
                        .ackPolicy(AckPolicy.Explicit)
                        .maxAckPending(MAX_UNACKNOWLEDGED)
                        .build());
        JetStream producer = connection.jetStream();
        Semaphore unanswered = new Semaphore(1_000);
        return new Queue() {
            @Override
            public void send(byte[] value, Consumer<Throwable> done) {
                unanswered.acquireUninterruptibly();
                var _ =
                        producer.publishAsync(name, value)
                                .whenComplete((stored, failure) -> {
                                    unanswered.release();
                                    done.accept(failure);
                                });
            }

            @Override
            public Worker worker(int maxTasks) throws Exception {
                Connection own = connect(workers++ % NODES);
                return new PullWorker(
                        own,
                        own.jetStream().subscribe(null, PullSubscribeOptions.fastBind(name, name)),
                        maxTasks);
            }

            @Override
            public void delete() throws Exception {
                streams.deleteStream(name);
            }
        };
    }

    /** Worker that asks for as many messages as it has finished, so a request always waits. */
    private static final class PullWorker implements Worker {
        private final Connection connection;
        private final JetStreamSubscription subscription;
        private final List<Message> held = new ArrayList<>();

        PullWorker(Connection connection, JetStreamSubscription subscription, int maxTasks) {
            this.connection = connection;
            this.subscription = subscription;
            subscription.pull(maxTasks);
        }

        @Override
        public List<byte[]> receive() throws InterruptedException {
            held.clear();
            // null means not to wait
            for (Message next = subscription.nextMessage(QueueWorkers.WAIT);
                    next != null;
                    next = subscription.nextMessage(null)) {
                held.add(next);
            }
            return held.stream().map(Message::getData).toList();
        }

        /** Waits only for the last acknowledgement, because the server takes them in order. */
        @Override
        public void confirm() throws Exception {
            held.subList(0, held.size() - 1).forEach(Message::ack);
            held.get(held.size() - 1).ackSync(PATIENCE);
            subscription.pull(held.size());
        }

        @Override
        public void close() throws InterruptedException {
            connection.close();
        }
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        nodes.forEach(node -> node.destroyForcibly().onExit().join());
    }
}
