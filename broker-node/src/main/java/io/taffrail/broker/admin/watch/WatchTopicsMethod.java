// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.watch;

import io.grpc.ServerMethodDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.broker.transport.connection.StreamLifetime;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.ResourceKind;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.TopicDefaults;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/** LogService.WatchTopics: keeps a client's metadata up to date. */
public final class WatchTopicsMethod {
    private static final int MAX_TOPICS = 10_000;
    private static final int MAX_RACK_LENGTH = 255;

    /**
     * Maximum time to wait for newer metadata if a topic is unknown. Another broker may have just
     * created it.
     */
    private static final Duration CATCH_UP = Duration.ofSeconds(1);

    private final ClusterView view;
    private final TopicDefaults defaults;
    private final Executor executor;

    /**
     * Creates the method.
     *
     * @param executor compares images and sends responses; its tasks do not block
     */
    public WatchTopicsMethod(ClusterView view, TopicDefaults defaults, Executor executor) {
        this.defaults = defaults;
        this.view = view;
        this.executor = executor;
    }

    /** Returns the method for LogService. */
    public ServerMethodDefinition<?, ?> definition() {
        return MethodDefinitions.serverStreaming(
                LogServiceGrpc.getWatchTopicsMethod(), this::watch);
    }

    private void watch(
            WatchTopicsRequest request,
            ServerCallStreamObserver<WatchTopicsResponse> observer,
            StreamLifetime lifetime) {
        List<String> names = request.getTopicsList();
        InvalidArgument.unlessWithin(
                request.getIncludeReplicas() ? 0 : 1, names.size(), MAX_TOPICS, "topics");
        InvalidArgument.unlessWithin(
                0, request.getClientRack().length(), MAX_RACK_LENGTH, "client_rack");
        CallRights rights = CallRights.current();
        WatchStream<WatchTopicsResponse> watch =
                new WatchStream<>(
                        observer,
                        new TopicUpdateSource(view, defaults, request, rights),
                        executor,
                        LogServiceGrpc.getWatchTopicsMethod().getFullMethodName());
        watch.endWith(lifetime);
        watch.endWhenOutOfTouch(view);
        String principal = rights.principal().orElse("");
        AtomicReference<MetadataImage> last = new AtomicReference<>(view.image());
        watch.closeAtEnd(
                view.subscribe(image -> {
                    MetadataImage before = last.getAndSet(image);
                    // A change of one user's rights must not cost as much as there are clients.
                    if (!image.keepsClusterOf(before)
                            || !image.access().keepsRightsOf(principal, before.access())) {
                        watch.wake();
                    }
                }));
        // Hidden topics wait like missing ones, so that the time does not show which exist.
        List<NamePattern> visible = rights.visible(ResourceKind.TOPIC);
        if (names.stream()
                .allMatch(name ->
                        NamePattern.anyMatches(visible, name)
                                && view.image().topic(name).isPresent())) {
            watch.begin();
        } else {
            var _ = view.catchUp(CATCH_UP).thenAccept(watch::beginWith); // never fails
        }
    }
}
