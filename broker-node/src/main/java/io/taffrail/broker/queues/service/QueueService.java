// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.WorkResponse;
import io.taffrail.broker.coordinator.LeaderQueries;
import io.taffrail.broker.coordinator.QueueAccess;
import io.taffrail.broker.coordinator.QueueCoordinator;
import io.taffrail.broker.coordinator.StartOffsetFinder;
import io.taffrail.broker.groups.consume.LeaderReachability;
import io.taffrail.broker.queues.decide.QueueMemory;
import io.taffrail.broker.records.fetch.FetchMethods;
import io.taffrail.broker.records.produce.InternalAppends;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.model.Clock;
import io.taffrail.model.config.TopicDefaults;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Assembles the gRPC service QueueService and everything behind it: the work queues that this
 * broker coordinates, and the routing to the coordinators of all others.
 */
public final class QueueService {
    private final Environment environment;
    private final QueueEnvironment shared;
    private final DeadLetterCycleCheck routes;

    /** Way to all coordinators. It comes later, because they are built from {@link #newLoader}. */
    private final CompletableFuture<QueueRouter> routing = new CompletableFuture<>();

    /**
     * Services of the broker that queues use.
     *
     * @param workers runs tasks that need much CPU, and streams that belong to no event loop
     * @param timer short tasks that do not block
     * @param dueClock decides which tasks are due, and may be behind {@code clock} (P16)
     * @param largestBatchBytes maximum size of a batch that fits into a request
     * @param maxBytes limit for the memory of all queues
     * @param isDiskFull tells without blocking whether the logs of coordinators have no room
     */
    public record Environment(
            ClusterView cluster,
            ControllerRequests controller,
            FetchMethods fetch,
            InternalAppends appends,
            LeaderReachability reachability,
            TopicDefaults defaults,
            Executor workers,
            ScheduledExecutorService timer,
            Clock clock,
            Clock dueClock,
            Supplier<UUID> newId,
            int largestBatchBytes,
            long maxBytes,
            BooleanSupplier isDiskFull) {}

    public QueueService(Environment environment) {
        this.environment = environment;
        ClusterView cluster = environment.cluster();
        this.routes =
                new DeadLetterCycleCheck(
                        request -> routing.thenCompose(router -> router.askAll(request)),
                        environment.timer());
        this.shared =
                new QueueEnvironment(
                        cluster,
                        environment.defaults(),
                        new QueueMemory(environment.maxBytes()),
                        new QueueInFlightBudget(environment.maxBytes()),
                        new TaskReader(cluster, environment.fetch()::read),
                        new DeadLetterWriter(
                                cluster,
                                routes,
                                environment.appends()::append,
                                environment.workers(),
                                environment.clock()),
                        new LeaderQueries(
                                cluster, environment.fetch()::listOffsets, environment.timer()),
                        new QueueReports(environment.maxBytes()),
                        environment.isDiskFull(),
                        environment.timer(),
                        environment.clock(),
                        environment.dueClock());
    }

    /** Returns the reader of the queues in one log of {@code __groups}. */
    public QueueCoordinator.Loader newLoader() {
        return new QueueLoader(shared);
    }

    public QueueReports reports() {
        return shared.reports();
    }

    /** Returns the gRPC service for clients. */
    public ServerServiceDefinition definition(QueueAccess coordinators) {
        QueueRouter router =
                new QueueRouter(
                        coordinators,
                        environment.cluster(),
                        environment.timer(),
                        environment.clock());
        routing.complete(router);
        TopicPositions topics =
                new TopicPositions(
                        environment.cluster(),
                        new StartOffsetFinder(shared.leaders().uncommitted()));
        List<ServerMethodDefinition<?, ?>> methods =
                new ArrayList<>(
                        new QueueMethods(
                                        router,
                                        topics,
                                        new PutQueueMethod(router, routes, topics, environment),
                                        new TaskAdminCalls(router, environment),
                                        environment.clock())
                                .definitions());
        var work = QueueServiceGrpc.getWorkMethod();
        var withTasks = environment.fetch().marshaller(WorkResponse.getDefaultInstance());
        methods.add(
                ServerMethodDefinition.create(
                        work.toBuilder(work.getRequestMarshaller(), withTasks).build(),
                        (call, headers) -> WorkStream.start(environment, router, call)));
        methods.add(
                ServerMethodDefinition.create(
                        QueueServiceGrpc.getTakeMethod(),
                        (call, headers) -> TakeCall.start(environment, router, call)));
        return MethodDefinitions.service(QueueServiceGrpc.getServiceDescriptor(), methods);
    }
}
