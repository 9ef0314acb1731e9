// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.netty.buffer.ByteBufAllocator;
import io.taffrail.api.internal.v1.DescribeStorageRequest;
import io.taffrail.api.internal.v1.DescribeStorageResponse;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.broker.admin.AdminMethods;
import io.taffrail.broker.admin.cluster.ProgressMethod;
import io.taffrail.broker.admin.cluster.ProgressReports;
import io.taffrail.broker.admin.health.MirrorHealth;
import io.taffrail.broker.admin.health.MirrorReportReader;
import io.taffrail.broker.admin.health.PausedReassignmentNotice;
import io.taffrail.broker.admin.health.StorageMethod;
import io.taffrail.broker.admin.health.StorageReports;
import io.taffrail.broker.admin.requests.NodeFacts;
import io.taffrail.broker.admin.watch.WatchTopicsMethod;
import io.taffrail.broker.backups.BrokerBackups;
import io.taffrail.broker.backups.store.BackupAccess;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.broker.backups.store.TierAccess;
import io.taffrail.broker.groups.consume.ConsumeEnvironment;
import io.taffrail.broker.groups.consume.ConsumeMethod;
import io.taffrail.broker.groups.consume.LeaderReachability;
import io.taffrail.broker.groups.service.GroupMetricsSource;
import io.taffrail.broker.groups.service.GroupService;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.TracesConfig;
import io.taffrail.broker.queues.service.QueueReports;
import io.taffrail.broker.queues.service.QueueService;
import io.taffrail.broker.records.fetch.EpochMethod;
import io.taffrail.broker.records.fetch.FetchEnvironment;
import io.taffrail.broker.records.fetch.FetchMethods;
import io.taffrail.broker.records.produce.ProduceMethods;
import io.taffrail.broker.records.produce.ProduceServices;
import io.taffrail.broker.records.trace.OtlpTraces;
import io.taffrail.broker.records.trace.RequestTraces;
import io.taffrail.broker.replication.ReplicationSourceFinder;
import io.taffrail.broker.replication.hold.RetentionHoldPoll;
import io.taffrail.broker.replication.lifecycle.PeerMethods;
import io.taffrail.broker.replication.stream.FeedEnvironment;
import io.taffrail.broker.replication.stream.ReplicaFeeds;
import io.taffrail.broker.state.metadata.ControllerClient;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.transactions.service.TransactionService;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.broker.transport.stream.ServingPath;
import io.taffrail.model.access.Permission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Creates and connects the gRPC services of a broker, for clients and other brokers, and starts
 * their background work.
 */
final class BrokerServices implements AutoCloseable {

    private final BrokerContext setting;
    private final ClusterLinks links;
    private final ReplicaComponents held;
    private final NodeMetrics metrics;
    private final ControllerRequests controller;
    private final RequestTraces traces;
    private final ProduceMethods produce;
    private final FetchMethods fetch;
    private final LeaderReachability reachability;
    private final QueueService queues;
    private final GroupService groups;
    private final StorageMethod storage;
    private final BrokerBackups backups;
    private final MirrorReportReader mirrors;
    private final List<Supplier<List<HealthProblem>>> noticeSources = new CopyOnWriteArrayList<>();
    private final List<ServerServiceDefinition> definitions;

    /**
     * Creates the services.
     *
     * @param disk source of what administrators see of the data directory
     */
    BrokerServices(
            BrokerContext setting,
            ClusterLinks links,
            ReplicaComponents held,
            DataDirectoryWatch disk,
            NodeMetrics metrics) {
        this.setting = setting;
        this.links = links;
        this.held = held;
        this.metrics = metrics;
        controller =
                new ControllerClient(
                        links.controllers(),
                        links.cluster(),
                        setting.clock(),
                        setting.threads().timer());
        traces = traces();
        produce = produce();
        fetch = fetch();
        metrics.watch(fetch.zeroCopy());
        metrics.watch(links.forwarding());
        reachability =
                new LeaderReachability(
                        setting.brokerId(), links.cluster(), links.peers(), setting.clock());
        queues = queues();
        ProgressMethod progress =
                new ProgressMethod(links.cluster(), held.finder(), setting.threads().timer());
        ProgressReports reports =
                new ProgressReports(setting.brokerId(), links.cluster(), progress, links.peers());
        groups = groups(reports);
        groups.start();
        definitions = new ArrayList<>(groups.definitions(consume()));
        definitions.add(
                MethodDefinitions.service(LogServiceGrpc.getServiceDescriptor(), logMethods()));
        noticeSources.add(() -> diskNotices(disk));
        noticeSources.add(() -> links.clock().notice(setting.brokerId()).stream().toList());
        noticeSources.add(held.tiers().health()::notices);
        storage =
                new StorageMethod(
                        setting.brokerId(),
                        held.journal()::status,
                        held.replicas(),
                        held.compaction()::failures,
                        this::storeProblems,
                        queues.reports()::notices,
                        () -> noticeSources.stream().flatMap(each -> each.get().stream()).toList(),
                        held.reserve()::isShort,
                        held.store(),
                        setting.threads().downloaders());
        startHolds();
        backups = backups();
        noticeSources.add(backups.health()::notices);
        definitions.add(backups.service());
        mirrors =
                new MirrorReportReader(
                        links.cluster(),
                        fetch::read,
                        setting.threads().timer(),
                        links.clock().forAppends());
        mirrors.start();
        AdminMethods admin = admin(reports, disk);
        definitions.add(admin.service());
        definitions.add(admin.sizeService());
        definitions.add(storage.service());
        definitions.addAll(transactions().definitions());
        definitions.add(queues.definition(groups.queues()));
        definitions.add(feeds().service());
        definitions.add(progress.service());
        definitions.add(new EpochMethod(held.replicas()).service());
        definitions.add(
                new PeerMethods(setting.brokerId(), links.cluster(), links.peers()).service());
    }

    private void startHolds() {
        ScheduledExecutorService timer = setting.threads().timer();
        StorageReports disks = storage.reports(links.forwarding());
        held.holds().start(new RetentionHoldPoll(links.cluster(), groups.holds(), timer));
        held.holds()
                .heldBack()
                .start(
                        broker ->
                                disks.ask(broker, DescribeStorageRequest.getDefaultInstance())
                                        .thenApply(answer ->
                                                answer.map(
                                                        DescribeStorageResponse::getDiskIsShort)),
                        timer);
        noticeSources.add(held.holds().heldBack()::notices);
    }

    private QueueService queues() {
        NodeConfig config = setting.config();
        return new QueueService(
                new QueueService.Environment(
                        links.cluster(),
                        controller,
                        fetch,
                        produce.own(),
                        reachability,
                        config.topics().defaults(),
                        setting.threads().workers(),
                        setting.threads().timer(),
                        links.clock().forAppends(),
                        links.clock().forDueTimes(),
                        setting.environment().machine()::newId,
                        facts().largestBatchBytes(),
                        config.limits().queueBytes(),
                        held.reserve()::isFullForCoordinators));
    }

    private NodeFacts facts() {
        NodeConfig config = setting.config();
        return new NodeFacts(
                setting.brokerId(),
                links.controllers()::ids,
                config.topics().defaults(),
                config.limits().api().maxRequestBytes(),
                config.security(),
                config.settings());
    }

    private GroupService groups(ProgressReports progress) {
        NodeExecutors threads = setting.threads();
        return new GroupService(
                new GroupService.Environment(
                        setting.brokerId(),
                        links.cluster(),
                        controller,
                        held.finder(),
                        links.forwarding(),
                        fetch::listOffsets,
                        fetch::read,
                        progress::list,
                        setting.config().topics().defaults(),
                        threads.groups(),
                        threads.workers(),
                        threads.readers(),
                        threads.timer(),
                        links.clock().forAppends(), // its stamps decide what expires (P16)
                        held.retentionClock(),
                        setting.environment().machine()::newId,
                        setting.config().limits().groups(),
                        setting.environment().groups(),
                        queues::newLoader,
                        this::canUse));
    }

    private boolean canUse(String principal, Permission needed) {
        return setting.config()
                .security()
                .map(security ->
                        security.canUse(principal, needed, links.cluster().image().access()))
                .orElse(true);
    }

    private ServerMethodDefinition<?, ?> consume() {

        reachability.start();
        return ConsumeMethod.definition(
                new ConsumeEnvironment(
                        groups.access(),
                        fetch,
                        links.cluster(),
                        reachability,
                        setting.threads().workers(),
                        setting.threads().timer(),
                        setting.clock()));
    }

    private TransactionService transactions() {
        TransactionService service =
                new TransactionService(
                        new TransactionService.Environment(
                                setting.brokerId(),
                                links.cluster(),
                                held.finder(),
                                held.replicas()::leadersInTransactions,
                                links.forwarding(),
                                produce.transactions(),
                                groups.writers(),
                                setting.clock()));
        held.upkeep().afterLeaders(service::tick);
        return service;
    }

    /** Starts the export of traces, if it is configured. */
    private RequestTraces traces() {
        TracesConfig config = setting.config().traces();
        if (config.endpoint().isEmpty()) {
            return RequestTraces.OFF;
        }
        return OtlpTraces.start(
                config.endpoint().get(),
                config.ratio(),
                setting.brokerId(),
                SoftwareVersion.text());
    }

    private FetchMethods fetch() {
        ServingPath servingPath = setting.environment().servingPath();

        return new FetchMethods(
                new FetchEnvironment(
                        setting.brokerId(),
                        held.finder(),
                        links.forwarding(),
                        links.cluster(),
                        setting.threads().readers(),
                        setting.threads().timer(),
                        setting.clock(),
                        traces,
                        setting.config().limits().memory()),
                setting.config().limits().fetch(),
                metrics,
                servingPath);
    }

    private ProduceMethods produce() {
        return new ProduceMethods(
                new ProduceServices(
                        setting.brokerId(),
                        held.finder(),
                        links.forwarding(),
                        links.cluster(),
                        controller,
                        setting.threads().checkers(),
                        setting.threads().timer(),
                        links.clock().forAppends(), // retries are compared by this clock (P23)
                        setting.config().limits().produce(),
                        metrics,
                        traces,
                        held.retentionClock()));
    }

    private List<ServerMethodDefinition<?, ?>> logMethods() {
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        methods.add(produce.produce());
        methods.add(produce.append());
        methods.add(produce.initProducer());
        methods.addAll(fetch.definitions());
        methods.add(
                new WatchTopicsMethod(
                                links.cluster(),
                                setting.config().topics().defaults(),
                                setting.threads().timer())
                        .definition());
        return methods;
    }

    private List<HealthProblem> diskNotices(DataDirectoryWatch disk) {
        return Stream.of(
                        PausedReassignmentNotice.notice(
                                links.cluster().image(), setting.brokerId(), disk.latest()),
                        held.faults().recentDamage().notice())
                .flatMap(Optional::stream)
                .toList();
    }

    private AdminMethods admin(ProgressReports progress, DataDirectoryWatch disk) {
        return new AdminMethods(
                links.cluster(),
                controller,
                held.finder(),
                links.forwarding(),
                progress,
                () -> List.of(disk.latest().afterGrowthTo(held.replicas().counts().logBytes())),
                storage.reports(links.forwarding()),
                mirrors::health,
                tierAccess(),
                new BackupAccess(
                        setting.config().limits().memory(),
                        held.backups().settings().interval(),
                        held.backups().settings().retention(),
                        backups::takePoint,
                        backups.seals()::during,
                        backups.readers()),
                facts(),
                setting.threads().timer());
    }

    private TierAccess tierAccess() {
        return new TierAccess(
                held.store(),
                setting.threads().downloaders(),
                setting.threads().timer(),
                links.clock().forAppends(),
                setting.environment().machine()::newId,
                storage.probes(links.forwarding()));
    }

    private BrokerBackups backups() {
        ObjectStoreCheck admission =
                new ObjectStoreCheck(links.cluster(), controller, tierAccess());
        BrokerBackups created =
                new BrokerBackups(
                        held.backups(),
                        held.replicas(),
                        held.hold(),
                        held.filler(),
                        links.forwarding(),
                        groups.coordinators(),
                        givesUpPoints ->
                                admission.admit(false, givesUpPoints, Duration.ofSeconds(30)));
        created.start();
        metrics.watch(created.health());
        return created;
    }

    private List<HealthProblem> storeProblems() {
        return Stream.concat(
                        held.tiers().health().problems().stream(),
                        backups.health().problems().stream())
                .toList();
    }

    /** Ends the work on backups and restores. */
    void stopBackups() {
        backups.close();
        held.filler().close();
    }

    private ReplicaFeeds feeds() {
        return new ReplicaFeeds(
                new FeedEnvironment(
                        setting.brokerId(),
                        links.cluster(),
                        new ReplicationSourceFinder(
                                setting.brokerId(), links.cluster(), held.replicas()),
                        setting.threads().readers(),
                        setting.threads().timer(),
                        setting.clock()),
                fetch.injecting(),
                fetch.zeroCopy());
    }

    /**
     * Stops appending clients' records. Completes when clients have the answers for all records
     * that were appended. Never fails.
     */
    CompletableFuture<Void> finishWrites() {
        return produce.finishWrites();
    }

    /** Returns the figures of consumer groups. */
    GroupMetricsSource groupFigures() {
        return groups.figures();
    }

    void addNotices(Supplier<List<HealthProblem>> source) {
        noticeSources.add(source);
    }

    HealthVerdict health() {
        return storage.health();
    }

    MirrorHealth mirrors() {
        return mirrors.health();
    }

    QueueReports queueReports() {
        return queues.reports();
    }

    List<ServerServiceDefinition> definitions() {
        return List.copyOf(definitions);
    }

    /** Returns the allocator that the API server must use for the buffers of connections. */
    ByteBufAllocator allocator() {
        return fetch.childAllocator();
    }

    /** Sends the traces that are left, for at most a second. */
    @Override
    public void close() {
        traces.close();
    }
}
