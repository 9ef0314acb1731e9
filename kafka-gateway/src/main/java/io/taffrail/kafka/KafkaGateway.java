// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.taffrail.api.transport.CurrentSslContext;
import io.taffrail.api.transport.KafkaTls;
import io.taffrail.kafka.cluster.GatewayBrokerChannels;
import io.taffrail.kafka.cluster.GatewayProducerIdPool;
import io.taffrail.kafka.coordinator.EmbeddedGatewayPeers;
import io.taffrail.kafka.coordinator.GatewayPeers;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology;
import io.taffrail.kafka.coordinator.KafkaGroupCoordinator;
import io.taffrail.kafka.coordinator.StandaloneGatewayPeers;
import io.taffrail.kafka.memory.GatewayMemoryPlan;
import io.taffrail.kafka.protocol.SupportedKafkaApis;
import io.taffrail.kafka.protocol.groups.KafkaGroupTranslator;
import io.taffrail.kafka.protocol.session.AcksZeroProducers;
import io.taffrail.kafka.protocol.session.GatewayServices;
import io.taffrail.kafka.protocol.session.KafkaSession;
import io.taffrail.kafka.protocol.session.RequestMetrics;
import io.taffrail.kafka.protocol.session.SignedInUsers;
import io.taffrail.kafka.protocol.session.UnreadableBatches;
import io.taffrail.kafka.server.FailedSignIns;
import io.taffrail.kafka.server.KafkaListenerSecurity;
import io.taffrail.kafka.server.KafkaSocketServer;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.config.KafkaListener;
import io.taffrail.model.config.KafkaListener.Protocol;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops a gateway, which lets Kafka's clients use the cluster by serving Kafka's
 * protocol. It runs in a process of its own or in that of a node, and stores nothing itself.
 * Thread-safe.
 */
public final class KafkaGateway implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaGateway.class);
    private static final int FILE_CHECK_S = 10;
    private static final int HAND_OVER_S = 5;

    private final GatewayMemoryPlan memory;
    private final EventLoopGroup threads;
    private final FailedSignIns failedSignIns = new FailedSignIns(Clock.SYSTEM);
    private final KafkaSocketServer listener;
    private final AcksZeroProducers silentProducers = new AcksZeroProducers();
    private final UnreadableBatches unreadable = new UnreadableBatches();
    private final ScheduledExecutorService groupThread =
            Executors.newSingleThreadScheduledExecutor(
                    new DefaultThreadFactory("kafka-groups", true));
    private final ScheduledThreadPoolExecutor upkeep =
            new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("kafka-upkeep", true));
    private final CountDownLatch closed = new CountDownLatch(1);

    // Set before the first client is accepted
    private volatile GatewayPeers peers; // of the first listener
    private volatile GatewayServices services;
    private volatile GatewayBudgets budgets;

    /** Way to the cluster, and to the identities of clients. */
    private record Upstream(
            Optional<GatewayBrokerChannels> brokers,
            Function<Channel, io.grpc.Channel> channels,
            Supplier<Optional<String>> authorization,
            Optional<KafkaTls.ClientCertificateVerifier> certificates) {}

    private KafkaGateway(GatewayMemoryPlan memory, int maxSockets) {
        this.memory = memory;
        threads =
                new MultiThreadIoEventLoopGroup(
                        memory.threads(Runtime.getRuntime().availableProcessors()),
                        new DefaultThreadFactory("kafka", true),
                        NioIoHandler.newFactory());
        listener =
                new KafkaSocketServer(
                        memory,
                        Math.min(maxSockets, memory.maxConnections()),
                        failedSignIns,
                        threads);
    }

    /** Starts a gateway without metrics. */
    public static KafkaGateway start(GatewaySettings settings) throws IOException {
        return start(settings, new SimpleMeterRegistry());
    }

    /**
     * Starts a gateway. The cluster need not run yet.
     *
     * @throws IllegalArgumentException if the settings would expose the cluster, or name no address
     *     for clients
     */
    public static KafkaGateway start(GatewaySettings settings, MeterRegistry registry)
            throws IOException {
        InetSocketAddress address = resolve(settings);
        GatewayFiles files = GatewayFiles.load(settings);
        GatewayTls tls = files.contexts();
        KafkaGateway gateway =
                new KafkaGateway(
                        new GatewayMemoryPlan(Runtime.getRuntime().maxMemory()), Integer.MAX_VALUE);
        KafkaListenerSecurity entrance =
                new KafkaListenerSecurity(
                        Set.of(tls.listener().isPresent() ? Protocol.SASL_SSL : Protocol.PLAINTEXT),
                        tls.listener());
        GatewayBrokerChannels brokers;
        try {
            gateway.peers =
                    gateways(settings, gateway.bind(address, entrance, () -> gateway.peers));
            brokers =
                    new GatewayBrokerChannels(
                            settings.bootstrap(),
                            tls.cluster(),
                            gateway.memory.maxRequestBytes(),
                            gateway.threads);
        } catch (IOException | RuntimeException e) {
            stop(gateway.threads);
            throw e;
        }
        gateway.every(FILE_CHECK_S, files::refresh);
        gateway.every(1, brokers::connect);
        gateway.serve(
                new Upstream(
                        Optional.of(brokers),
                        client -> brokers.recordsOn(client.eventLoop()),
                        files::authorization,
                        Optional.empty()),
                settings.createsTopics(),
                () -> true,
                registry);
        return gateway;
    }

    /** Starts the gateway of a node, which has no identity of its own. */
    public static KafkaGateway start(EmbeddedGatewaySettings settings, MeterRegistry registry)
            throws IOException {
        KafkaGateway gateway =
                new KafkaGateway(
                        new GatewayMemoryPlan(settings.heapBytes(), settings.processBytes()),
                        settings.maxSockets());
        gateway.peers = nodes(settings, settings.listeners().get(0));
        try {
            for (KafkaListener each : settings.listeners()) {
                EmbeddedGatewayPeers nodes = nodes(settings, each);
                var _ =
                        gateway.bind(
                                new InetSocketAddress(each.listen().host(), each.listen().port()),
                                entrance(each, settings.tls()),
                                () -> nodes);
            }
        } catch (IOException | RuntimeException e) {
            stop(gateway.threads);
            throw e;
        }
        gateway.serve(
                new Upstream(
                        Optional.empty(),
                        settings.localApi(),
                        Optional::empty,
                        settings.tls().map(KafkaTls::judge)),
                settings.createsTopics(),
                settings.hasJoined(),
                registry);
        for (KafkaListener each : settings.listeners()) {
            LOG.info(
                    "serving Kafka's protocol on {}, advertised as {}, for {}",
                    each.listen(),
                    each.advertised(),
                    KafkaListener.settingFor(each.protocols()));
        }
        return gateway;
    }

    private static EmbeddedGatewayPeers nodes(
            EmbeddedGatewaySettings settings, KafkaListener listener) {
        return new EmbeddedGatewayPeers(
                new KafkaBrokerTopology.Node(settings.brokerId(), listener.advertised(), null),
                listener.name());
    }

    private static KafkaListenerSecurity entrance(KafkaListener listener, Optional<KafkaTls> tls) {
        Set<Protocol> protocols = listener.protocols();
        return new KafkaListenerSecurity(
                protocols,
                protocols.stream().anyMatch(Protocol::hasTls)
                        ? Optional.of(
                                new CurrentSslContext(
                                        new NodeCertificate(
                                                tls.orElseThrow().shown(),
                                                protocols.contains(Protocol.SSL))))
                        : Optional.empty());
    }

    /** Takes an address without serving it, and returns its port. */
    private int bind(
            InetSocketAddress address, KafkaListenerSecurity entrance, Supplier<GatewayPeers> shown)
            throws IOException {
        return listener.bind(
                address,
                entrance,
                channel -> new KafkaSession(services, entrance, shown.get(), channel));
    }

    private static StandaloneGatewayPeers gateways(GatewaySettings settings, int port) {
        HostPort own = settings.advertised().orElse(settings.listen().withPort(port));
        return new StandaloneGatewayPeers(
                settings.gateways().isEmpty() ? List.of(own) : settings.gateways(), own);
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
                    "%s can be reached from other machines, and every client would have this command's permissions. Require TLS and a sign-in with --kafka-cert and --kafka-key, or set --insecure"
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

    private void serve(
            Upstream upstream,
            boolean createsTopics,
            BooleanSupplier isReady,
            MeterRegistry registry) {
        KafkaGroupCoordinator coordinator =
                new KafkaGroupCoordinator(
                        address().toString(),
                        memory.groupBytes(),
                        KafkaGroupTranslator::report,
                        groupThread);
        SignedInUsers users = new SignedInUsers();
        services =
                new GatewayServices(
                        SupportedKafkaApis.ALL,
                        upstream.brokers,
                        upstream.channels,
                        upstream.authorization,
                        upstream.certificates,
                        users,
                        failedSignIns,
                        coordinator,
                        new GatewayProducerIdPool(),
                        silentProducers,
                        unreadable,
                        new RequestMetrics(registry, SupportedKafkaApis.ALL),
                        memory,
                        createsTopics);
        if (peers instanceof StandaloneGatewayPeers gateways) {
            upkeep.setCorePoolSize(1 + gateways.others().size()); // probes block
            gateways.others().forEach(other -> every(1, () -> gateways.probe(other)));
        }
        coordinator.start();
        budgets = new GatewayBudgets(memory, listener::use, coordinator::use);
        every(1, () -> budgets.takeWarnings(System.nanoTime()).forEach(LOG::warn));
        var _ =
                upkeep.scheduleWithFixedDelay(
                        users::review, 0, SignedInUsers.INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        registerGauges(registry, coordinator);
        listener.accept(isReady);
    }

    private void registerGauges(MeterRegistry registry, KafkaGroupCoordinator coordinator) {
        Gauge.builder(
                        "taffrail.kafka.unreadable.partitions",
                        () -> unreadable.count(System.nanoTime()))
                .description(
                        "Partitions in which Kafka's consumers have met a batch that is too large, in the last 5 minutes")
                .register(registry);
        Gauge.builder("taffrail.kafka.connections", listener::connectionCount)
                .description("Open connections of Kafka's clients")
                .register(registry);
        Gauge.builder("taffrail.kafka.groups", coordinator::groupCount)
                .description("Groups of Kafka's clients whose members have joined here")
                .register(registry);
        Gauge.builder("taffrail.kafka.members", coordinator::memberCount)
                .description("Members of the groups of Kafka's clients")
                .register(registry);
    }

    private void every(int seconds, Runnable task) {
        var _ = upkeep.scheduleWithFixedDelay(task, 0, seconds, TimeUnit.SECONDS);
    }

    /** Returns the address for Kafka's clients, which is that of the first listener. */
    public HostPort address() {
        return peers.self().address();
    }

    /** Returns the size of the largest stored batch that clients can write and read. */
    public int maxBatchBytes() {
        return memory.maxBatchBytes();
    }

    /** Returns a notice if consumers have stopped at a batch that is too large. */
    public Optional<UnreadableBatches.Notice> unreadableBatches() {
        return unreadable.notice(peers.self().id(), System.nanoTime());
    }

    /** Returns the budgets that refuse clients now, each with what makes room in it. */
    public Map<String, String> spentBudgets() {
        return budgets.spent();
    }

    /** Waits until the gateway is closed. */
    public void join() throws InterruptedException {
        closed.await();
    }

    /** Leaves all groups with their members to the next gateway that they call. Blocks. */
    public void handOverGroups() {
        services.coordinator()
                .handOver()
                .completeOnTimeout(null, HAND_OVER_S, TimeUnit.SECONDS)
                .join();
    }

    /**
     * Continues to serve until producers with acks=0 have moved. Metadata must name other brokers
     * by now.
     */
    public void awaitSilentProducers() {
        if (closed.getCount() > 0) {
            silentProducers.awaitRefresh();
        }
    }

    /** Hands over all groups, and ends all connections after their writes. */
    @Override
    public synchronized void close() {
        if (closed.getCount() == 0) {
            return;
        }
        listener.stopAccepting();
        if (peers instanceof StandaloneGatewayPeers gateways && gateways.leave()) {
            awaitSilentProducers();
        }
        handOverGroups();
        listener.close();
        upkeep.shutdownNow();
        services.brokers().ifPresent(GatewayBrokerChannels::close);
        stop(threads);
        groupThread.shutdownNow();
        closed.countDown();
    }
}
