// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.taffrail.kafka.cluster.Brokers;
import io.taffrail.kafka.coordinator.Coordinator;
import io.taffrail.kafka.coordinator.Gateways;
import io.taffrail.kafka.memory.Memory;
import io.taffrail.kafka.protocol.GroupReports;
import io.taffrail.kafka.protocol.Services;
import io.taffrail.kafka.protocol.Session;
import io.taffrail.kafka.server.Listener;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Running gateway. It keeps nothing that a restart would lose but the members of groups.
 * Thread-safe.
 */
public final class KafkaGateway implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaGateway.class);
    private static final int FILE_CHECK_S = 10;
    private static final int RELEASE_S = 3;

    private final GatewaySettings settings;
    private final GatewayFiles files;
    private final Memory memory;
    private final EventLoopGroup threads;
    private final Listener listener;
    private final Gateways gateways;
    private final Brokers brokers;
    private final Coordinator coordinator;
    private final ScheduledExecutorService groupThread =
            Executors.newSingleThreadScheduledExecutor(
                    new DefaultThreadFactory("kafka-groups", true));
    private final ScheduledExecutorService upkeep;
    private final CountDownLatch closed = new CountDownLatch(1);

    private KafkaGateway(
            GatewaySettings settings,
            GatewayFiles files,
            Memory memory,
            EventLoopGroup threads,
            Listener listener,
            HostPort own) {
        this.settings = settings;
        this.files = files;
        this.memory = memory;
        this.threads = threads;
        this.listener = listener;
        this.gateways =
                new Gateways(
                        settings.gateways().isEmpty() ? List.of(own) : settings.gateways(), own);
        this.brokers =
                new Brokers(
                        settings.bootstrap(),
                        files.clusterTls(),
                        memory.maxRequestBytes(),
                        threads);
        this.coordinator =
                new Coordinator(
                        own.toString(), memory.groupBytes(), GroupReports::members, groupThread);
        // A thread for each probe, because probes block.
        this.upkeep =
                Executors.newScheduledThreadPool(
                        1 + gateways.others().size(),
                        new DefaultThreadFactory("kafka-upkeep", true));
    }

    /**
     * Starts a gateway. The cluster need not run yet.
     *
     * @throws IllegalArgumentException if the settings would expose the cluster, or name no address
     *     for clients
     */
    public static KafkaGateway start(GatewaySettings settings) throws IOException {
        InetSocketAddress address = resolve(settings);
        GatewayFiles files = GatewayFiles.load(settings);
        Memory memory = new Memory(Runtime.getRuntime().maxMemory());
        EventLoopGroup threads =
                new MultiThreadIoEventLoopGroup(
                        memory.threads(Runtime.getRuntime().availableProcessors()),
                        new DefaultThreadFactory("kafka", true),
                        NioIoHandler.newFactory());
        Listener listener = new Listener(memory, files.listenerTls(), threads);
        try {
            int port = listener.bind(address);
            KafkaGateway gateway =
                    new KafkaGateway(
                            settings,
                            files,
                            memory,
                            threads,
                            listener,
                            settings.advertised().orElse(settings.listen().withPort(port)));
            gateway.serve();
            return gateway;
        } catch (IOException | RuntimeException e) {
            stop(threads);
            throw e;
        }
    }

    /** Stops the threads, which closes their sockets. */
    private static void stop(EventLoopGroup threads) {
        threads.shutdownGracefully(100, 2_000, TimeUnit.MILLISECONDS).awaitUninterruptibly();
    }

    private static InetSocketAddress resolve(GatewaySettings settings) {
        InetSocketAddress address =
                new InetSocketAddress(settings.listen().host(), settings.listen().port());
        if (address.isUnresolved()) {
            throw new IllegalArgumentException(
                    "--listen names the unknown host " + settings.listen().host());
        }
        if (!address.getAddress().isLoopbackAddress()
                && settings.tls().isEmpty()
                && !settings.insecure()) {
            throw new IllegalArgumentException(
                    "%s can be reached from other machines, and every client would have this command's permissions. Require TLS and tokens with --kafka-cert and --kafka-key, or set --insecure"
                            .formatted(settings.listen()));
        }
        if (address.getAddress().isAnyLocalAddress() && settings.advertised().isEmpty()) {
            throw new IllegalArgumentException(
                    "clients cannot connect to "
                            + settings.listen()
                            + ": name this gateway's address with --advertise");
        }
        return address;
    }

    private void serve() {
        every(1, brokers::connect);
        every(FILE_CHECK_S, files::refresh);
        gateways.others().forEach(other -> every(1, () -> gateways.probe(other)));
        coordinator.start();
        GatewayBudgets budgets = new GatewayBudgets(memory, listener::use, coordinator::use);
        every(1, () -> budgets.takeWarnings(System.nanoTime()).forEach(LOG::warn));
        Services services =
                new Services(
                        brokers,
                        files::authorization,
                        coordinator,
                        gateways,
                        memory,
                        settings.tls().isPresent(),
                        settings.createsTopics());
        listener.accept(channel -> new Session(services, channel));
    }

    private void every(int seconds, Runnable task) {
        var unused = upkeep.scheduleWithFixedDelay(task, 0, seconds, TimeUnit.SECONDS);
    }

    /** Returns the address for Kafka's clients. */
    public HostPort address() {
        return gateways.self().address();
    }

    /** Waits until the gateway is closed. */
    public void join() throws InterruptedException {
        closed.await();
    }

    /** Ends all connections, and returns the leases of all groups. */
    @Override
    public synchronized void close() {
        if (closed.getCount() > 0) {
            listener.close();
            coordinator.releaseAll().completeOnTimeout(null, RELEASE_S, TimeUnit.SECONDS).join();
            upkeep.shutdownNow();
            brokers.close();
            stop(threads);
            groupThread.shutdownNow();
            closed.countDown();
        }
    }
}
