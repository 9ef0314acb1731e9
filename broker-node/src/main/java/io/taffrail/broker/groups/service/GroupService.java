// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.service;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.taffrail.api.internal.v1.AskCoordinatorRequest;
import io.taffrail.api.internal.v1.AskCoordinatorResponse;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.broker.coordinator.CoordinatorEnvironment;
import io.taffrail.broker.coordinator.CoordinatorTime;
import io.taffrail.broker.coordinator.GroupAccess;
import io.taffrail.broker.coordinator.GroupCoordinators;
import io.taffrail.broker.coordinator.GroupCounts;
import io.taffrail.broker.coordinator.GroupMemory;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.LeaderQueries;
import io.taffrail.broker.coordinator.PositionLogLookup;
import io.taffrail.broker.coordinator.QueueAccess;
import io.taffrail.broker.coordinator.QueueCoordinator;
import io.taffrail.broker.coordinator.StartOffsetFinder;
import io.taffrail.broker.coordinator.WriterAccess;
import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.coordinator.routing.CommitChecks;
import io.taffrail.broker.coordinator.routing.CoordinatorAnswers;
import io.taffrail.broker.coordinator.routing.CoordinatorMethods;
import io.taffrail.broker.coordinator.routing.GroupRouter;
import io.taffrail.broker.coordinator.state.GroupLimits;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.groups.describe.GroupLagCalculator;
import io.taffrail.broker.groups.describe.GroupListLag;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.replication.hold.RetentionHoldPoll;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.transactions.parts.TransactionPartRouter;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import io.taffrail.model.access.Permission;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.config.TopicDefaults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Assembles the gRPC service GroupService and everything behind it: the coordinators on this
 * broker, and the routing to those on other brokers.
 */
public final class GroupService {
    private final GroupCoordinators coordinators;
    private final GroupRouter router;
    private final GroupMethods methods;
    private final CoordinatorMethods internal;
    private final GroupMetricsSource figures;

    /**
     * Services of the broker that consumer groups use.
     *
     * @param thread one thread, only for the coordinators
     * @param workers runs the tasks of streams that do not belong to an event loop
     * @param readers threads that may wait for the disk
     * @param timer short tasks that do not block
     * @param listOffsets finds offsets in partitions, also in those that other brokers lead
     * @param read reads records for the coordinator of a queue on another broker
     * @param progress asks leaders for the offsets and sizes of their logs
     * @param newId returns random ids
     * @param rules rules that the coordinators apply
     * @param queues returns the reader of the queues in one log
     * @param canUse says whether a principal can still sign in, and would then have a permission
     */
    public record Environment(
            int brokerId,
            ClusterView cluster,
            ControllerRequests controller,
            PartitionLocator partitions,
            RequestForwarder forwarding,
            Function<ListOffsetsRequest, CompletableFuture<ListOffsetsResponse>> listOffsets,
            Function<ReadRequest, CompletableFuture<ReadResponse>> read,
            Function<Collection<PartitionEntry>, CompletableFuture<List<PartitionProgress>>>
                    progress,
            TopicDefaults defaults,
            ScheduledExecutorService thread,
            Executor workers,
            Executor readers,
            ScheduledExecutorService timer,
            Clock clock,
            RetentionClock retentionClock,
            Supplier<UUID> newId,
            GroupLimits limits,
            CoordinatorRules rules,
            Supplier<QueueCoordinator.Loader> queues,
            BiPredicate<String, Permission> canUse) {}

    public GroupService(Environment environment) {
        ClusterView cluster = environment.cluster();
        PartitionLocator partitions = environment.partitions();
        LeaderQueries leaders =
                new LeaderQueries(cluster, environment.listOffsets(), environment.timer());
        StartOffsetFinder offsets = new StartOffsetFinder(leaders.uncommitted());
        PositionLogLookup views = new PositionLogLookup(leaders.uncommitted(), cluster);
        GroupTopic topic = new GroupTopic(cluster, environment.controller(), environment.clock());
        GroupCounts counts = new GroupCounts();
        GroupMemory memory = new GroupMemory(environment.limits());
        coordinators =
                new GroupCoordinators(
                        environment.brokerId(),
                        topic,
                        partitions,
                        new CoordinatorEnvironment(
                                environment.thread(),
                                environment.readers(),
                                new CoordinatorTime(
                                        environment.clock(), environment.retentionClock()),
                                cluster,
                                offsets,
                                views,
                                new TransactionPartRouter(
                                        cluster, partitions, environment.forwarding()),
                                this::askAboutWriter,
                                counts,
                                memory,
                                GroupTimeouts.DEFAULT,
                                environment.rules(),
                                environment.queues()));
        GroupLagCalculator lag = new GroupLagCalculator(leaders, environment.clock());
        figures =
                new GroupMetricsSource(
                        coordinators,
                        lag,
                        new GroupRetentionRisk(environment, leaders),
                        counts,
                        memory,
                        environment.workers());
        CoordinatorAnswers answers =
                new CoordinatorAnswers(
                        new CommitChecks(cluster, views),
                        new GroupListLag(lag, memory, environment.clock()),
                        environment.canUse());
        router =
                new GroupRouter(
                        topic,
                        cluster,
                        partitions,
                        coordinators,
                        answers,
                        memory,
                        environment.forwarding(),
                        environment.newId());
        methods =
                new GroupMethods(
                        router,
                        topic,
                        memory,
                        lag,
                        new GroupResets(
                                router, memory, offsets, views, cluster, environment.clock()),
                        environment.workers(),
                        environment.timer());
        internal =
                new CoordinatorMethods(
                        partitions,
                        coordinators,
                        answers,
                        memory,
                        environment.read(),
                        environment.workers(),
                        environment.timer());
    }

    /** Begins to coordinate groups, until the broker stops. */
    public void start() {
        coordinators.start();
    }

    /** Returns the way to the coordinators. */
    public GroupAccess access() {
        return router;
    }

    /** Returns the way to the coordinators of writers. */
    public WriterAccess writers() {
        return router;
    }

    /** Returns the way to the coordinators of queues. */
    public QueueAccess queues() {
        return router;
    }

    /** Returns the coordinators on this broker. */
    public GroupCoordinators coordinators() {
        return coordinators;
    }

    /** Returns the way to all coordinators, for leaders that want to delete by age. */
    public RetentionHoldPoll.Coordinators holds() {
        return (partition, request) ->
                router.ask(partition, AskCoordinatorRequest.newBuilder().setHolds(request).build())
                        .thenApply(AskCoordinatorResponse::getHolds);
    }

    /** Returns the figures for metrics. */
    public GroupMetricsSource figures() {
        return figures;
    }

    /**
     * Returns the gRPC services for clients and other brokers.
     *
     * @param consume GroupService.Consume
     */
    public List<ServerServiceDefinition> definitions(ServerMethodDefinition<?, ?> consume) {
        List<ServerMethodDefinition<?, ?>> all = new ArrayList<>(methods.definitions());
        all.add(consume);
        return List.of(
                MethodDefinitions.service(GroupServiceGrpc.getServiceDescriptor(), all),
                internal.service());
    }

    private CompletableFuture<WriterResponse> askAboutWriter(
            int partition, WriterRequest request, Optional<String> principal) {
        return router.ask(partition, request, principal);
    }
}
