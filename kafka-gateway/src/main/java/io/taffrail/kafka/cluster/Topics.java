// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import com.google.common.collect.Lists;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.api.v1.DescribeTopicResponse;
import io.taffrail.api.v1.ListTopicsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Questions about topics that need several calls. */
public final class Topics {
    /** Limit of WatchTopics and of a page. */
    private static final int NAMES_IN_A_CALL = 5_000;

    /** Topic for a call that wants only the cluster's id. It need not exist, or be allowed. */
    private static final String ANY_TOPIC = TopicEntry.GROUPS;

    private Topics() {}

    /** Returns the names of all topics that the caller may describe, without internal ones. */
    public static CompletableFuture<List<String>> names(Caller caller) {
        return namesFrom(caller, "", new ArrayList<>());
    }

    private static CompletableFuture<List<String>> namesFrom(
            Caller caller, String token, List<String> names) {
        return caller.call(
                        AdminServiceGrpc.getListTopicsMethod(),
                        ListTopicsRequest.newBuilder()
                                .setPageSize(NAMES_IN_A_CALL)
                                .setPageToken(token)
                                .build())
                .thenCompose(
                        page -> {
                            page.getTopicsList().forEach(topic -> names.add(topic.getTopic()));
                            return page.getNextPageToken().isEmpty()
                                    ? CompletableFuture.completedFuture(names)
                                    : namesFrom(caller, page.getNextPageToken(), names);
                        });
    }

    /** Returns the cluster's id, and the leaders of topics. May also name an internal topic. */
    public static CompletableFuture<WatchTopicsResponse> leaders(
            Caller caller, List<String> names) {
        CompletableFuture<WatchTopicsResponse.Builder> all =
                CompletableFuture.completedFuture(WatchTopicsResponse.newBuilder());
        for (List<String> some :
                Lists.partition(names.isEmpty() ? List.of(ANY_TOPIC) : names, NAMES_IN_A_CALL)) {
            all =
                    all.thenCompose(
                            merged ->
                                    caller.call(
                                                    LogServiceGrpc.getWatchTopicsMethod(),
                                                    WatchTopicsRequest.newBuilder()
                                                            .addAllTopics(some)
                                                            .build())
                                            .thenApply(merged::mergeFrom));
        }
        return all.thenApply(WatchTopicsResponse.Builder::build);
    }

    /** Returns a topic with its settings, and without most of its partitions. */
    public static CompletableFuture<TopicDescription> describe(
            Caller caller, DescribeTopicRequest.Builder which) {
        return caller.call(AdminServiceGrpc.getDescribeTopicMethod(), which.setPageSize(1).build())
                .thenApply(DescribeTopicResponse::getTopic);
    }
}
