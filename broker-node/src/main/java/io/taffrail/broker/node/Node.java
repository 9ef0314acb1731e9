// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.grpc.BindableService;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.buffer.PooledByteBufAllocator;
import io.taffrail.broker.node.config.ControllerAddress;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.NodeRole;
import io.taffrail.broker.security.NodeSecurity;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.RaftDiskReserve;
import io.taffrail.broker.transport.http.HttpEndpoints;
import io.taffrail.broker.transport.http.ProcessMetrics;
import io.taffrail.broker.transport.server.ApiListenException;
import io.taffrail.broker.transport.server.ApiPort;
import io.taffrail.broker.transport.server.ApiServer;
import io.taffrail.broker.transport.server.ApiServices;
import io.taffrail.controller.ControllerEnvironment;
import io.taffrail.controller.ControllerHost;
import io.taffrail.controller.ControllerNode;
import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.RaftTls;
import io.taffrail.http.HttpGateway;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.KafkaListener;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Node of a cluster: a controller, a broker, or both, with one data directory, one API server and
 * one HTTP server. Its parts start in order, because each needs those before it, and stop in the
 * opposite order.
 */
public final class Node implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    private static final long SNAPSHOT_THRESHOLD_ENTRIES = 20_000;
    private static final Duration SHORT_GRACE = Duration.ofMillis(500); // P6

    private final NodeConfig config;
    private final NodeThreads threads = new NodeThreads();
    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final NodeMetrics metrics = new NodeMetrics(registry);
    private final DataDirectory directory;
    private final List<AutoCloseable> started = new ArrayList<>(); // closed in reverse order
    private final Optional<NodeSecurity> security;
    private final Optional<ControllerNode> controller;
    private final Optional<Broker> broker;
    private final ApiServer api;
    private final HttpEndpoints http;
    private int kafkaSockets = Integer.MAX_VALUE;
    private Optional<KafkaPortLifecycle> kafka = Optional.empty();

    /**
     * Starts a node. It may not be ready yet when this returns.
     *
     * @param onDeath receives the reason, once or more, if the node cannot continue; the caller
     *     must then end the process
     * @throws NodeStartException if the node cannot start; nothing is left running
     */
    public static Node start(
            NodeConfig config, NodeEnvironment environment, Consumer<String> onDeath)
            throws NodeStartException {
        warnOfLiteralTilde(config.storage().dataDirectory());
        return new Node(config, environment, onDeath);
    }

    /** Warns if the data is in a folder named {@code ~}. Stored data: format 1 created it. */
    private static void warnOfLiteralTilde(Path directory) {
        if (directory.startsWith("~")) {
            LOG.warn(
                    "the data directory is {}, in a folder named ~ and not in the home folder."
                            + " To move it, stop this node and move the content of that folder"
                            + " to the home folder",
                    directory.toAbsolutePath());
        }
    }

    private Node(NodeConfig config, NodeEnvironment given, Consumer<String> onDeath)
            throws NodeStartException {
        this.config = config;
        started.add(threads);
        started.add(registry::close);
        started.add(ProcessMetrics.bindTo(registry));
        try {
            security = startSecurity(given.clock());
            NodeEnvironment environment =
                    security.flatMap(NodeSecurity::peers).map(given::withConnections).orElse(given);
            new MigrationCheck(config, environment).run();
            directory =
                    DataDirectory.open(
                            environment.files(),
                            config.storage().dataDirectory(),
                            config.nodeId(),
                            environment.machine(),
                            environment.clock());
            started.add(0, directory); // released last, when no thread can write to it
            ApiPort port = ApiPort.reserve(config.listen().api());
            started.add(port);
            HostPort listen = port.address();
            controller =
                    config.has(NodeRole.CONTROLLER)
                            ? Optional.of(startController(listen, environment, onDeath))
                            : Optional.empty();
            controller.ifPresent(started::add);
            broker =
                    config.has(NodeRole.BROKER)
                            ? Optional.of(
                                    new Broker(
                                            config,
                                            listen,
                                            environment,
                                            directory,
                                            threads.executors(),
                                            metrics,
                                            onDeath))
                            : Optional.empty();
            broker.ifPresent(started::add);
            security.ifPresent(secured -> secured.startReviews(threads.executors().timer()));
            security.ifPresent(
                    secured -> broker.ifPresent(each -> each.addNotices(secured::notices)));
            registerMetrics(environment);
            int connections = acceptedConnections(environment);
            api = startApi(port, connections);
            started.add(api);
            api.registerMetrics(registry);
            watchBudgets(connections);
            controller.ifPresent(each -> api.whileStalled(each::onServerStalled));
            controller.ifPresent(each -> started.add(each::onServerClosing));
            http =
                    HttpEndpoints.start(
                            config.listen().http(),
                            registry,
                            this::notReadyReasons,
                            security.flatMap(NodeSecurity::http));
            started.add(http);
            broker.ifPresent(each -> each.join(api::setServing));
            if (broker.isPresent()) {
                threads.executors().blocking().execute(CodecCheck::run);
            }
        } catch (ControllerStartException | IOException e) {
            close();
            throw new NodeStartException(e.getMessage(), e);
        } catch (NodeStartException | RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    private Optional<NodeSecurity> startSecurity(Clock clock) throws IOException {
        if (config.security().isEmpty()) {
            return Optional.empty();
        }
        String host = config.listen().advertised(config.listen().api().port()).host();
        NodeSecurity secured =
                new NodeSecurity(
                        config.security().get(),
                        config.limits().api().proxies(),
                        host,
                        config.listen().kafka().stream()
                                .flatMap(kafka -> kafka.listeners().stream())
                                .filter(each ->
                                        each.protocols().stream()
                                                .anyMatch(KafkaListener.Protocol::hasTls))
                                .map(each -> each.advertised().host())
                                .toList(),
                        this::image,
                        () -> directory.clusterId(), // it is opened later
                        config.tier().backups().interval().isPresent(),
                        clock,
                        registry,
                        config.limits().memory());
        started.add(secured);
        secured.start(threads.executors().notes());
        return Optional.of(secured);
    }

    private MetadataImage image() {
        return broker.isPresent() ? broker.get().image() : controller.orElseThrow().image();
    }

    private static RaftTls raftTls(NodeSecurity secured) {
        return new RaftTls(
                secured.raft(),
                secured.config().acceptsPlaintext(),
                secured.config().connectsWithTls(),
                secured::onRaftRefusal,
                secured::onRaftConnection);
    }

    private void registerMetrics(NodeEnvironment environment) {
        registry.getPrometheusRegistry()
                .register(
                        new PartitionMetrics(
                                broker.map(each -> each.replicas().counts()::led),
                                controller.map(each -> () -> activeImage(each))));
        broker.ifPresent(each ->
                registry.getPrometheusRegistry().register(new GroupMetrics(each.groupFigures())));
        broker.ifPresent(each ->
                registry.getPrometheusRegistry().register(new QueueMetrics(each.queueReports())));
        broker.ifPresent(each ->
                registry.getPrometheusRegistry()
                        .register(new MirrorMetrics(() -> each.mirrors().mirrors(each.image()))));
        registry.getPrometheusRegistry().register(HealthMetrics.of(broker, controller));
        metrics.watch(this::isReady);
        metrics.watchFeatureLevel(this::image);
        metrics.show(config.replication().limits());
        if (broker.isEmpty()) {
            metrics.watch(environment.files(), directory.path(), threads.executors().upkeep());
        }
    }

    private void watchBudgets(int connections) {
        SharedLimitMonitor budgets = new SharedLimitMonitor(registry);
        budgets.add(SharedLimit.CONNECTIONS, () -> (double) api.openConnections() / connections);
        NodeBudgets.addOfCluster(budgets, this::image, config.replication().limits());
        broker.ifPresent(
                each -> NodeBudgets.addOfBroker(budgets, each, config.replication().limits()));
        broker.ifPresent(each ->
                each.addNotices(
                        () -> SharedLimitMonitor.problems(config.nodeId(), budgets.spent())));
        var _ =
                threads.executors()
                        .upkeep()
                        .scheduleWithFixedDelay(
                                () -> budgets.takeWarnings().forEach(LOG::warn),
                                5,
                                5,
                                TimeUnit.SECONDS);
    }

    private static MetadataImage activeImage(ControllerNode controller) {
        return controller.active() ? controller.image() : MetadataImage.EMPTY;
    }

    private boolean isReady() {
        return notReadyReasons().isEmpty();
    }

    /** Returns how many connections the limit of open files allows; warns if too few. */
    private int acceptedConnections(NodeEnvironment environment) throws IOException {
        int configured = config.limits().api().maxConnections();
        OptionalLong limit = DescriptorBudget.limitOfProcess();
        if (limit.isEmpty()) {
            return configured;
        }
        int partitions = environment.files().list(directory.logsDirectory()).size();
        DescriptorBudget budget = new DescriptorBudget(limit.getAsLong(), partitions);
        budget.shortage(configured, System.getProperty("os.name")).ifPresent(LOG::warn);
        kafkaSockets = budget.kafkaConnections(configured);
        return budget.connections(configured);
    }

    private ApiServer startApi(ApiPort port, int connections) throws ApiListenException {
        List<BindableService> internal = new ArrayList<>(List.of(MigrationCheck.service()));
        controller.ifPresent(each -> internal.addAll(each.services()));
        ApiServices services =
                new ApiServices(
                        broker.map(Broker::services).orElse(List.of()),
                        internal,
                        directory::clusterId,
                        config.listen()
                                .rest()
                                .filter(_ -> broker.isPresent())
                                .map(guard ->
                                        new HttpGateway(
                                                guard,
                                                broker.orElseThrow()::nowMs,
                                                RestMetrics.of(registry))));
        return ApiServer.start(
                port,
                config.limits().api().withMaxConnections(connections),
                config.limits().memory(),
                services,
                metrics,
                broker.map(Broker::allocator).orElse(PooledByteBufAllocator.DEFAULT),
                security.map(NodeSecurity::api));
    }

    private ControllerNode startController(
            HostPort api, NodeEnvironment environment, Consumer<String> onDeath)
            throws ControllerStartException {
        // Raft always writes to the real disk.
        RaftDiskReserve spare =
                new RaftDiskReserve(
                        new NioFileSystem(), directory.path(), config.storage().reserveBytes());
        ControllerNode node =
                ControllerNode.start(
                        new ControllerSettings(
                                config.nodeId(),
                                directory.directoryId(),
                                directory.clusterId(),
                                directory.raftDirectory(),
                                config.listen().raft(),
                                peers(api),
                                config.electionTimeout(),
                                config.topics().defaults(),
                                config.topics().partitions(),
                                config.topics().replicationFactor(),
                                config.sessionTimeout(),
                                SHORT_GRACE,
                                SNAPSHOT_THRESHOLD_ENTRIES,
                                config.storage().replaceLostDisks(),
                                config.replication().limits(),
                                SoftwareVersion.text()),
                        new ControllerEnvironment(
                                environment.clock(),
                                environment.connections()::open,
                                new Home(spare, new MigrationCheck(config, environment)),
                                onDeath,
                                security.map(Node::raftTls)));
        node.registerMetrics(registry);
        var _ =
                threads.executors()
                        .upkeep()
                        .scheduleWithFixedDelay(spare::keep, 0, 1, TimeUnit.SECONDS);
        return node;
    }

    /** Stores in the data directory what the controller learns about its cluster. */
    private final class Home implements ControllerHost {
        private final RaftDiskReserve spare;
        private final MigrationCheck migration;

        Home(RaftDiskReserve spare, MigrationCheck migration) {
            this.spare = spare;
            this.migration = migration;
        }

        @Override
        public Optional<String> obstacleToMigration(MetadataImage image) {
            return migration.obstacle(image);
        }

        @Override
        public void makeRoom(long bytes) {
            spare.makeRoom(bytes);
        }

        @Override
        public void belongTo(String clusterId) throws IOException {
            directory.joinCluster(clusterId);
        }

        @Override
        public void reached(int featureLevel) throws IOException {
            directory.storeFeatureLevel(featureLevel);
        }

        @Override
        public int format() {
            return directory.formatVersion();
        }

        @Override
        public void raiseFormat(int version) throws IOException {
            directory.raiseFormat(version);
        }
    }

    /**
     * Returns the controllers as all nodes list them. A single controller may have no list and no
     * fixed ports, so it gets the API address that this node advertises.
     */
    private List<ControllerPeer> peers(HostPort api) {
        if (config.controllers().size() == 1) {
            ControllerAddress alone = config.controllers().get(0);
            return List.of(
                    new ControllerPeer(
                            alone.id(), alone.raft(), config.listen().advertised(api.port())));
        }
        return config.controllers().stream()
                .map(peer -> new ControllerPeer(peer.id(), peer.raft(), peer.api()))
                .toList();
    }

    /**
     * Serves Kafka's protocol, if this is a broker with kafka.listen. Stops the node if that fails.
     */
    void serveKafka(KafkaPort.Starter starter) throws NodeStartException {
        if (broker.isEmpty() || config.listen().kafka().isEmpty()) {
            return;
        }
        try {
            KafkaPortLifecycle serving =
                    KafkaPortLifecycle.start(
                            starter, config, broker.get(), api, security, kafkaSockets, registry);
            kafka = Optional.of(serving);
            started.add(serving);
        } catch (IOException e) {
            stop();
            throw new NodeStartException(
                    e.getMessage()
                            + ". Choose another address with kafka.listen or kafka.listeners",
                    e);
        }
    }

    /** Returns the address on which the API listens. */
    public HostPort apiAddress() {
        return api.address();
    }

    /** Returns the address of metrics and health. */
    public HostPort httpAddress() {
        return http.address();
    }

    /**
     * Returns the reasons why this node is not ready, or an empty list if it is. A broker that was
     * ready stays ready when the controllers lose their leader, because it still serves reads and
     * forwards requests. Otherwise a load balancer would have no broker left.
     */
    public List<String> notReadyReasons() {
        List<String> reasons = new ArrayList<>();
        controller.ifPresent(each -> reasons.addAll(each.notReadyReasons()));
        if (broker.isEmpty() && controller.map(ControllerNode::isLeaderless).orElse(false)) {
            reasons.add("the controllers have no leader");
        }
        broker.ifPresent(each -> reasons.addAll(each.notReadyReasons()));
        return reasons;
    }

    /**
     * Stops the node cleanly: hands over its leaderships, ends the clients' streams, closes all
     * logs, and writes the mark of a clean stop. Blocks for a few seconds, or longer if a disk or
     * another node does not answer.
     */
    public void stop() {
        // First, because this node may be the only one that can store groups and records.
        kafka.ifPresent(KafkaPortLifecycle::beginStop);
        boolean newController = controller.map(each -> each.handOver().join()).orElse(false);
        broker.ifPresent(each -> {
            api.setServing(false);
            if (newController) {
                each.reachController().join(); // before writes pause for its decision
            }
            each.stopSteps(() -> kafka.ifPresent(KafkaPortLifecycle::finishStop), this::closeApi)
                    .forEach(step -> step.get().join());
        });
        close();
    }

    /**
     * Hands the controller's role over again, because this node may have been elected meanwhile.
     */
    private void closeApi() {
        controller.ifPresent(each -> each.handOver().join());
        controller.ifPresent(ControllerNode::onServerClosing);
        api.close();
    }

    /** Stops the node without handing over leaderships and without the mark of a clean stop. */
    @Override
    public void close() {
        for (int i = started.size() - 1; i >= 0; i--) {
            try {
                started.get(i).close();
            } catch (Exception e) {
                LOG.warn("{} could not be closed", started.get(i), e);
            }
        }
        started.clear();
    }
}
