// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.BrokerDescription;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.console.live.ConsoleClusterCache;
import io.taffrail.console.live.ConsolePartitionMap;
import io.taffrail.model.cluster.TopicEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Pages of the cluster and of one broker. */
final class ClusterPages {
    private static final int TOPICS_ON_THE_MAP = 15;

    private ClusterPages() {}

    static void cluster(ConsolePageRequest visit) throws IOException {
        ConsoleClusterCache monitor = visit.monitor();
        // All questions leave before the page waits for the first answer.
        monitor.health().refresh(ConsolePageRequest.QUICK);
        monitor.quorum().refresh(ConsolePageRequest.QUICK);
        monitor.topics().refresh(ConsolePageRequest.USUAL);
        ClusterDescription cluster = visit.need(monitor.cluster(), ConsolePageRequest.QUICK);
        cluster.brokers()
                .forEach(broker ->
                        monitor.broker(broker.brokerId()).refresh(ConsolePageRequest.QUICK));
        List<ConsolePartitionMap.Topic> topics =
                monitor.placement().topics().stream()
                        .sorted(
                                Comparator.comparing((ConsolePartitionMap.Topic topic) ->
                                                !topic.needsAttention())
                                        .thenComparing(
                                                topic -> TopicEntry.isInternal(topic.name())))
                        .toList();
        List<BrokerRow> brokers =
                cluster.brokers().stream()
                        .map(broker ->
                                new BrokerRow(
                                        broker,
                                        visit.want(
                                                        monitor.broker(broker.brokerId()),
                                                        ConsolePageRequest.QUICK)
                                                .value()))
                        .toList();
        visit.render(
                "cluster",
                "cluster",
                cluster,
                "health",
                visit.want(monitor.health(), ConsolePageRequest.QUICK),
                "quorum",
                visit.want(monitor.quorum(), ConsolePageRequest.QUICK),
                "brokers",
                brokers,
                "throughput",
                monitor.throughput(),
                "map",
                ConsoleListPage.of(topics, visit.query(), TOPICS_ON_THE_MAP));
    }

    static void broker(ConsolePageRequest visit) throws IOException {
        int id = visit.query().requiredInt("id");
        BrokerDescription broker = visit.need(visit.monitor().broker(id), ConsolePageRequest.QUICK);
        visit.render(
                "broker",
                "row",
                new BrokerRow(broker.summary(), Optional.of(broker)),
                "settings",
                visit.want(visit.monitor().brokerSettings(id), Duration.ofSeconds(10)));
    }
}
