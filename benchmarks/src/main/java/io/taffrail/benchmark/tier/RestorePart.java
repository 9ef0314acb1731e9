// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.benchmark.Report;
import io.taffrail.benchmark.Samples;
import io.taffrail.client.Consumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.StartFrom;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import io.taffrail.cluster.tier.NumberedRecords.Reading;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Measurement of the time from RestoreTopic until each partition has returned a record. */
final class RestorePart {
    private static final String TOPIC = "restore";
    private static final int PARTITIONS = 100;
    private static final int NODES = 3;

    private final Site site;
    private final String prefix;
    private final long records;
    private final List<Double> callSeconds = new ArrayList<>();
    private final List<Double> readableSeconds = new ArrayList<>();
    private final List<Double> requests = new ArrayList<>();

    private RestorePart(Site site, String prefix) {
        this.site = site;
        this.prefix = prefix;
        this.records = NumberedRecords.countOf(site.scale().segmentBytes() / 64);
    }

    static void run(Site site) throws Exception {
        RestorePart part = new RestorePart(site, site.newPrefix());
        String tierId = part.fillBucket();
        for (int round = 0; round < site.scale().rounds(); round++) {
            part.restore(tierId);
        }
        Report report = site.report();
        report.row("restore: until RestoreTopic answers, s", part.callSeconds);
        report.row("restore: requests to the store until all are readable", part.requests);
        report.atMost(
                "restore: until 100 partitions have returned a record, s",
                new Samples(part.readableSeconds),
                30,
                10);
    }

    /** Lets a node upload all records, which its segments' age causes. Returns the tier id. */
    private String fillBucket() throws Exception {
        ClusterOptions options = ClusterOptions.combined(1).with("retention.interval.ms=500");
        try (TieredCluster source = site.start(options, prefix, "1g")) {
            String tierId =
                    source.create(
                            site.tieredTopic(TOPIC)
                                    .withPartitionCount(PARTITIONS)
                                    .withConfig("segment.ms", "2000"));
            try (Producer producer = source.client().newProducer()) {
                ends(records)
                        .forEach((each, end) -> NumberedRecords.append(producer, each, 0, end));
            }
            source.tiers()
                    .awaitAll(
                            TOPIC,
                            "all records are uploaded",
                            each -> each.getTier().getUploadedEndOffset() == records);
            return tierId;
        }
    }

    private void restore(String tierId) throws Exception {
        try (TieredCluster cluster = site.start(ClusterOptions.combined(NODES), prefix, "1g");
                Consumer consumer = cluster.client().newConsumer()) {
            long start = System.nanoTime();
            cluster.tiers()
                    .restore(
                            RestoreTopicRequest.newBuilder()
                                    .setTopic(TOPIC)
                                    .setTierId(tierId)
                                    .setReplicationFactor(NODES));
            callSeconds.add(Report.secondsSince(start));
            ends(1).forEach((each, end) -> consumer.assign(each, StartFrom.earliest(), end));
            new Reading(consumer::poll).readTo(ends(1));
            readableSeconds.add(Report.secondsSince(start));
            requests.add((double) cluster.relay().requests());
            NumberedRecords.checkAll(cluster.client(), ends(records));
        }
    }

    private static Map<PartitionRef, Long> ends(long end) {
        return IntStream.range(0, PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(number -> PartitionRef.of(TOPIC, number), any -> end));
    }
}
