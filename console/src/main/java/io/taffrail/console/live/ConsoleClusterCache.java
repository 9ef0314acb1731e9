// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.BrokerDescription;
import io.taffrail.client.admin.BrokerSetting;
import io.taffrail.client.admin.Caller;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.HealthVerdict;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.admin.TaskDescription;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TaskState;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.client.admin.TopicStatistics;
import io.taffrail.client.admin.TransactionListing;
import io.taffrail.client.admin.UserDescription;
import io.taffrail.client.admin.WriterListing;
import io.taffrail.model.Clock;
import io.taffrail.model.access.AccessPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Caches the cluster's answers for the pages of one console session, so each user sees only what
 * their identity may see. It also takes the samples for charts and lag trends. Thread-safe.
 */
public final class ConsoleClusterCache {
    /** Interval of the samples for charts and trends while no page asks sooner. */
    private static final Duration BACKGROUND = Duration.ofSeconds(10);

    /** Maximum number of topics, groups and brokers whose details are kept. */
    private static final int DETAILS = 200;

    private record Key(String question, Object about) {}

    private final Admin admin;
    private final Clock clock;
    private final TopicThroughput throughput = new TopicThroughput();
    private final LagTrends trends = new LagTrends();
    private final ConsolePartitionMap placement;
    private final CachedAdminQuery<List<TopicStatistics>> topics;
    private final CachedAdminQuery<List<GroupLag>> groups;
    private final Cache<Key, CachedAdminQuery<?>> others =
            CacheBuilder.newBuilder()
                    .maximumSize(DETAILS)
                    .expireAfterAccess(Duration.ofMinutes(2))
                    .build();

    public ConsoleClusterCache(Admin admin, Clock clock) {
        this.admin = admin;
        this.clock = clock;
        this.placement = new ConsolePartitionMap(admin);
        this.topics =
                new CachedAdminQuery<>(
                        () -> admin.listTopicStatistics("", true).thenApply(this::sampleTopics),
                        clock);
        this.groups =
                new CachedAdminQuery<>(
                        () -> admin.listGroupLags("", "").thenApply(this::sampleGroups), clock);
    }

    private List<TopicStatistics> sampleTopics(List<TopicStatistics> all) {
        throughput.add(clock.wallMs(), all);
        return all;
    }

    private List<GroupLag> sampleGroups(List<GroupLag> all) {
        trends.add(clock.wallMs(), all);
        return all;
    }

    /** Takes the samples that are due. */
    void sample() {
        topics.refresh(BACKGROUND);
        groups.refresh(BACKGROUND);
    }

    /** Returns whether the brokers have refused the credentials for the last sample. */
    boolean isUnauthenticated() {
        return topics.state().failure().orElse(null) instanceof TaffrailException refusal
                && refusal.code().equals("UNAUTHENTICATED");
    }

    /** Drops all answers, so that the next page shows a change that the user has made. */
    public void forget() {
        topics.forget();
        groups.forget();
        others.invalidateAll();
    }

    @SuppressWarnings("unchecked") // the question decides the type
    private <T> CachedAdminQuery<T> reading(
            String question, Object about, Supplier<CompletableFuture<T>> source) {
        return (CachedAdminQuery<T>)
                others.asMap()
                        .computeIfAbsent(
                                new Key(question, about),
                                key -> new CachedAdminQuery<>(source, clock));
    }

    public CachedAdminQuery<ClusterDescription> cluster() {
        return reading("cluster", "", admin::describeCluster);
    }

    public CachedAdminQuery<HealthVerdict> health() {
        return reading("health", "", admin::describeHealth);
    }

    public CachedAdminQuery<QuorumDescription> quorum() {
        return reading("quorum", "", admin::describeQuorum);
    }

    public CachedAdminQuery<BrokerDescription> broker(int id) {
        return reading("broker", id, () -> admin.describeBroker(id));
    }

    public CachedAdminQuery<List<BrokerSetting>> brokerSettings(int id) {
        return reading("settings", id, () -> admin.describeBrokerSettings(id));
    }

    public CachedAdminQuery<List<TopicStatistics>> topics() {
        return topics;
    }

    public CachedAdminQuery<TopicDescription> topic(String name) {
        return reading("topic", name, () -> admin.describeTopic(name, true));
    }

    public CachedAdminQuery<List<GroupLag>> groups() {
        return groups;
    }

    public CachedAdminQuery<List<GroupLag>> groupsOf(String topic) {
        return reading("readers", topic, () -> admin.listGroupLags("", topic));
    }

    public CachedAdminQuery<GroupDescription> group(String id) {
        return reading("group", id, () -> admin.describeGroup(id));
    }

    /**
     * Returns a warning for each partition that lost records before the group read them, by the
     * latest answer of {@link #group}.
     */
    public CachedAdminQuery<List<String>> expiredRecords(String groupId) {
        return reading(
                "expired",
                groupId,
                () ->
                        group(groupId)
                                .state()
                                .value()
                                .map(group -> ExpiredRecords.warnings(admin, group))
                                .orElseGet(() -> CompletableFuture.completedFuture(List.of())));
    }

    /** Returns the open transactions of a group, or of all groups if {@code groupId} is empty. */
    public CachedAdminQuery<TransactionListing> transactions(String groupId) {
        return reading("transactions", groupId, () -> admin.listTransactions(groupId));
    }

    public CachedAdminQuery<WriterListing> writers(String groupId) {
        return reading("writers", groupId, () -> admin.describeWriters(groupId));
    }

    public CachedAdminQuery<List<QueueDescription>> queues() {
        return reading("queues", "", admin::listQueues);
    }

    public CachedAdminQuery<QueueDescription> queue(String name) {
        return reading("queue", name, () -> admin.describeQueue(name));
    }

    public CachedAdminQuery<List<TaskDescription>> jobs(
            String queue, Set<TaskState> states, int limit) {
        return reading(
                "jobs", List.of(queue, states, limit), () -> admin.listTasks(queue, states, limit));
    }

    public CachedAdminQuery<TaskDescription> job(String queue, TaskName name) {
        return reading("job", List.of(queue, name), () -> admin.describeTask(queue, name));
    }

    public CachedAdminQuery<Caller> caller() {
        return reading("caller", "", admin::describeCaller);
    }

    public CachedAdminQuery<List<UserDescription>> users() {
        return reading("users", "", admin::listUsers);
    }

    public CachedAdminQuery<AccessPolicy> access() {
        return reading("access", "", admin::describeAccess);
    }

    public TopicThroughput throughput() {
        return throughput;
    }

    public LagTrends trends() {
        return trends;
    }

    public ConsolePartitionMap placement() {
        return placement;
    }
}
