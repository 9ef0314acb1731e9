// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.watch;

import io.grpc.ServerMethodDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.ClusterEventKind;
import io.taffrail.api.v1.WatchClusterRequest;
import io.taffrail.api.v1.WatchClusterResponse;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.broker.transport.connection.StreamLifetime;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Serves AdminService.WatchCluster, which streams to a client the present brokers, topics,
 * partitions and active controller, and then their changes.
 */
public final class WatchClusterMethod {
    /**
     * Interval for checking the active controller, because its change alone creates no new image.
     */
    private static final Duration LOOK = Duration.ofSeconds(1);

    private final ClusterView view;
    private final ScheduledExecutorService executor;

    public WatchClusterMethod(ClusterView view, ScheduledExecutorService executor) {
        this.view = view;
        this.executor = executor;
    }

    public ServerMethodDefinition<?, ?> definition() {
        return MethodDefinitions.serverStreaming(
                AdminServiceGrpc.getWatchClusterMethod(), this::watch);
    }

    private void watch(
            WatchClusterRequest request,
            ServerCallStreamObserver<WatchClusterResponse> observer,
            StreamLifetime lifetime) {
        for (ClusterEventKind kind : request.getKindsList()) {
            if (kind == ClusterEventKind.CLUSTER_EVENT_KIND_UNSPECIFIED
                    || kind == ClusterEventKind.UNRECOGNIZED) {
                throw InvalidArgument.of(
                        "kinds", "contains a kind that this version does not know");
            }
        }
        NoMetadataError.refuse(view.image());
        WatchStream<WatchClusterResponse> watch =
                new WatchStream<>(
                        observer,
                        new ClusterEventSource(view, request.getKindsList()),
                        executor,
                        AdminServiceGrpc.getWatchClusterMethod().getFullMethodName());
        watch.endWith(lifetime);
        watch.endWhenOutOfTouch(view);
        watch.closeAtEnd(view.subscribe(image -> watch.wake()));
        Future<?> looking =
                executor.scheduleWithFixedDelay(
                        watch::wake, LOOK.toMillis(), LOOK.toMillis(), TimeUnit.MILLISECONDS);
        watch.closeAtEnd(() -> looking.cancel(false));
        watch.begin();
    }
}
