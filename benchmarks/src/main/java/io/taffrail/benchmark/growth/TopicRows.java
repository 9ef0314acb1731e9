// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;
import static io.taffrail.api.v1.AdminServiceGrpc.getCreateRecoveryPointMethod;
import static io.taffrail.api.v1.AdminServiceGrpc.getCreateTopicMethod;
import static io.taffrail.api.v1.AdminServiceGrpc.getDeleteTopicMethod;
import static io.taffrail.api.v1.AdminServiceGrpc.getDescribeClusterMethod;
import static io.taffrail.api.v1.AdminServiceGrpc.getListRecoveryPointsMethod;
import static io.taffrail.api.v1.AdminServiceGrpc.getRestoreClusterMethod;
import static io.taffrail.api.v1.LogServiceGrpc.getAppendMethod;
import static io.taffrail.api.v1.LogServiceGrpc.getListOffsetsMethod;
import static io.taffrail.api.v1.LogServiceGrpc.getReadMethod;
import static io.taffrail.benchmark.growth.Row.adding;
import static io.taffrail.benchmark.growth.Row.all;
import static io.taffrail.benchmark.growth.Row.one;
import static io.taffrail.benchmark.growth.Row.restart;
import static io.taffrail.benchmark.growth.Row.total;
import static io.taffrail.benchmark.growth.Site.await;
import static io.taffrail.benchmark.growth.Site.each;
import static io.taffrail.benchmark.growth.Site.repeat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;

/** Rows about topics, their logs and their backups. */
final class TopicRows {
    static final List<Series> ALL =
            List.of(
                    new Series(
                            "topics",
                            200,
                            Site::plain,
                            (site, from, to) -> each(from, to, i -> site.topic("t-" + i, 1)),
                            total("restore", (site, size) -> restore(site, size, false)),
                            total("restore-dry-run", (site, size) -> restore(site, size, true)),
                            all("point-of-topics", (site, _) -> takePoint(site)),
                            new Row("create-topic-api", "us", (site, _) -> create(site, false)),
                            new Row("create-topic-kafka", "us", (site, _) -> create(site, true)),
                            all(
                                    "list-topics-api",
                                    (site, size) -> site.admin.listTopics().get().size() == size),
                            all(
                                    "metadata-kafka",
                                    (site, size) ->
                                            site.kafka.listTopics().names().get().size() == size),
                            all("pattern-join-kafka", TopicRows::joinWithPattern)),
                    new Series(
                            "bytes in each slow partition",
                            3_000,
                            Site::plain,
                            TopicRows::replaceSlow,
                            new Row("point-bytes", "bytes", (site, _) -> bytesOfPoint(site))),
                    new Series(
                            "recovery points",
                            20,
                            Site::plain,
                            TopicRows::addPoints,
                            all(
                                    "list-points",
                                    (site, size) ->
                                            site.call(getListRecoveryPointsMethod(), "")
                                                            .getClusters(0)
                                                            .getPointsCount()
                                                    >= size),
                            adding("take-point", 2, (site, _) -> takePoint(site))),
                    new Series(
                            "segments",
                            200,
                            Site::plain,
                            TopicRows::addSegments,
                            one("search-time-api", TopicRows::searchTime),
                            one("search-time-kafka", TopicRows::searchTimeKafka),
                            restart("restart-segments", TopicRows::searchTime)),
                    new Series(
                            "compacted keys",
                            30_000,
                            () ->
                                    Site.plain(
                                            "compaction.interval.ms=200",
                                            "retention.interval.ms=200",
                                            "checkpoint.interval.ms=600"),
                            (_, _, _) -> {},
                            total(
                                    "compaction",
                                    (site, size) -> {
                                        var _ = compact(site, 30_000); // warms up
                                        return compact(site, size);
                                    })));

    private static final int SLOW_PARTITIONS = 50;
    private static final int SLOW_POINTS = 8;

    private TopicRows() {}

    /** Deletes the new topics after the measurement, so that other rows find their number. */
    private static double create(Site site, boolean kafka) throws Exception {
        List<String> names = new ArrayList<>();
        double cost =
                site.cpu()
                        .perCall(
                                8,
                                () -> {
                                    names.add(site.newName());
                                    if (kafka) {
                                        return site.kafka
                                                        .createTopics(
                                                                List.of(
                                                                        new NewTopic(
                                                                                names.getLast(),
                                                                                1,
                                                                                (short) 1)))
                                                        .numPartitions(names.getLast())
                                                        .get()
                                                == 1;
                                    }
                                    return site.call(
                                                    getCreateTopicMethod(),
                                                    "topic: '%s'",
                                                    names.getLast())
                                            .hasTopic();
                                });
        each(0, names.size(), i -> delete(site, names.get(i)));
        return cost;
    }

    private static void delete(Site site, String topic) throws IOException {
        site.call(getDeleteTopicMethod(), "topic: '%s' skip_backup: true", topic);
    }

    private static boolean joinWithPattern(Site site, int size) throws Exception {
        var request =
                KafkaMembers.first("pattern", site.newName())
                        .setSubscribedTopicNames(List.of())
                        .setSubscribedTopicRegex("t-.*");
        boolean ownsAll =
                await(() -> {
                    var answer = site.call(request, 1, new ConsumerGroupHeartbeatResponseData());
                    request.setMemberEpoch(answer.memberEpoch());
                    return answer.assignment() != null
                            && answer.assignment().topicPartitions().size() == size;
                });
        return ownsAll && GroupRows.leave(site, request);
    }

    private static boolean takePoint(Site site) throws IOException {
        return site.call(getCreateRecoveryPointMethod(), "").hasPoint();
    }

    /** Restores on a new node. Only the dry run can be repeated, so it warms up for both. */
    private static double restore(Site old, int size, boolean dryRun) throws Exception {
        verify(takePoint(old));
        try (Site site = Site.plain("tier.store=" + old.store())) {
            double checking =
                    site.cpu()
                            .perCall(
                                    20,
                                    () ->
                                            site.call(
                                                                    getRestoreClusterMethod(),
                                                                    "validate_only: true")
                                                            .getTopicsCount()
                                                    >= size);
            return dryRun
                    ? checking
                    : site.cpu()
                            .once(() -> {
                                site.call(getRestoreClusterMethod(), "");
                                return await(() ->
                                        site.call(getDescribeClusterMethod(), "")
                                                        .getBackup()
                                                        .getRestoringPartitionCount()
                                                == 0)
                                        && site.admin.listTopics().get().size() == size;
                            });
        }
    }

    private static void replaceSlow(Site site, int from, int to) throws IOException {
        if (from > 0) {
            delete(site, "slow"); // or a later point would merge its first piece with the new one
        }
        writeSlow(site, to);
    }

    private static void writeSlow(Site site, int bytes) throws IOException {
        site.topic("slow", SLOW_PARTITIONS);
        each(
                0,
                SLOW_PARTITIONS,
                i ->
                        site.call(
                                getAppendMethod(),
                                "topic: 'slow' partition: %d records {value: '%s'}",
                                i,
                                "x".repeat(bytes)));
        verify(takePoint(site));
    }

    /** Returns what a point stores for a partition that got one record of 100 bytes. */
    private static double bytesOfPoint(Site site) throws IOException {
        long before = Site.bytes(site.store(), "");
        for (int i = 0; i < SLOW_POINTS; i++) {
            writeSlow(site, 100);
        }
        double stored =
                (Site.bytes(site.store(), "") - before) / (double) (SLOW_POINTS * SLOW_PARTITIONS);
        verify(stored >= 100, "the points lack records");
        return stored;
    }

    private static void addPoints(Site site, int from, int to) throws IOException {
        site.topic("out", 1);
        for (int i = from; i < to; i++) {
            site.call(getAppendMethod(), "topic: 'out' records {value: 'x'}");
            verify(takePoint(site));
        }
    }

    /** Writes records that each fill a segment. The time of a record is its offset. */
    private static void addSegments(Site site, int from, int to) throws IOException {
        site.topic("out", 1, "segment.bytes", "1024", "flush", "os");
        for (int i = from; i < to; i++) {
            site.call(
                    getAppendMethod(),
                    "topic: 'out' records {value: '%s' timestamp_ms: %d}",
                    "x".repeat(1024),
                    i);
        }
    }

    private static boolean searchTime(Site site, int size) throws IOException {
        var found =
                site.call(
                        getListOffsetsMethod(),
                        "queries {topic: 'out' timestamp_ms: %d}",
                        size - 2);
        return found.getResults(0).getPosition().getOffset() == size - 2;
    }

    private static boolean searchTimeKafka(Site site, int size) throws Exception {
        var partition = new TopicPartition("out", 0);
        var found = site.kafka.listOffsets(Map.of(partition, OffsetSpec.forTimestamp(size - 2)));
        return found.partitionResult(partition).get().offset() == size - 2;
    }

    /** Writes each key twice, turns compaction on, and waits until the first half is gone. */
    private static double compact(Site site, int keys) throws Exception {
        String topic = site.newName();
        site.topic(topic, 1);
        for (int first = 0; first < 2 * keys; first += 5_000) {
            site.call(
                    getAppendMethod(),
                    "topic: '%s' %s",
                    topic,
                    repeat(
                            first,
                            first + 5_000,
                            i -> "records {key: 'k" + i % keys + "' value: 'x'}"));
        }
        return site.cpu()
                .once(() -> {
                    site.admin
                            .alterTopicConfig(
                                    topic,
                                    Map.of(
                                            "cleanup.policy",
                                            "compact",
                                            "max.compaction.lag.ms",
                                            "1"),
                                    Set.of())
                            .get();
                    return await(() ->
                            site.call(
                                                    getReadMethod(),
                                                    "topic: '%s' start {anchor: ANCHOR_EARLIEST} max_records: 1",
                                                    topic)
                                            .getRecords(0)
                                            .getOffset()
                                    == keys);
                });
    }
}
