// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;
import static io.taffrail.api.v1.LogServiceGrpc.getAppendMethod;
import static io.taffrail.api.v1.LogServiceGrpc.getInitProducerMethod;
import static io.taffrail.api.v1.TransactionServiceGrpc.getDescribeWritersMethod;
import static io.taffrail.benchmark.growth.Row.adding;
import static io.taffrail.benchmark.growth.Row.all;
import static io.taffrail.benchmark.growth.Row.idle;
import static io.taffrail.benchmark.growth.Row.one;
import static io.taffrail.benchmark.growth.Site.await;
import static io.taffrail.benchmark.growth.Site.each;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Rows about producers and transactions. */
final class WriterRows {
    static final List<Series> ALL =
            List.of(
                    new Series(
                            "open transactions",
                            400,
                            Site::plain,
                            (site, from, to) -> begin(site, from, to, 1),
                            one(
                                    "list-transactions-kafka",
                                    (site, _) ->
                                            site.kafka
                                                            .listTransactions(
                                                                    new ListTransactionsOptions()
                                                                            .filterProducerIds(
                                                                                    List.of(
                                                                                            WriterRows
                                                                                                    .someId)))
                                                            .all()
                                                            .get()
                                                            .size()
                                                    == 1),
                            one("list-transactions-api", (site, _) -> isOpen(site)),
                            adding(
                                    "new-transactional-id",
                                    30,
                                    (site, _) -> init(site, site.newName()).errorCode() == 0)),
                    new Series(
                            "transactions of 100 partitions",
                            10,
                            Site::plain,
                            (site, from, to) -> begin(site, from, to, 100),
                            idle("idle-transactions", (site, _) -> isOpen(site))),
                    new Series(
                            "producers",
                            2_000,
                            Site::plain,
                            (site, from, to) -> {
                                site.topic("out", 1, "flush", "os");
                                each(from, to, _ -> verify(newProducer(site)));
                            },
                            adding("new-producer-api", 60, (site, _) -> newProducer(site)),
                            adding("new-producer-kafka", 60, (site, _) -> newKafkaProducer(site))),
                    new Series(
                            "headers of a record",
                            1_000,
                            Site::plain,
                            (site, _, _) -> site.topic("out", 1),
                            all(
                                    "headers-api",
                                    (site, size) ->
                                            site.call(
                                                            getAppendMethod(),
                                                            "topic: 'out' records {%s}",
                                                            "headers {key: 'h' value: 'x'}"
                                                                    .repeat(size))
                                                    .getPlaces(0)
                                                    .hasOffset()),
                            all("headers-kafka", WriterRows::writeHeaders)));

    /** Producer id of one of the open transactions. */
    private static volatile long someId;

    private WriterRows() {}

    private static InitProducerIdResponseData init(Site site, String id) throws IOException {
        return site.call(
                new InitProducerIdRequestData()
                        .setTransactionalId(id)
                        .setTransactionTimeoutMs(900_000),
                4,
                new InitProducerIdResponseData());
    }

    private static void begin(Site site, int from, int to, int partitions) throws Exception {
        site.topic("out", partitions);
        verify(await(() -> init(site, "first").errorCode() == 0));
        each(
                from,
                to,
                i -> {
                    var producer = init(site, "id-" + i);
                    var add =
                            new AddPartitionsToTxnRequestData()
                                    .setV3AndBelowTransactionalId("id-" + i)
                                    .setV3AndBelowProducerId(producer.producerId())
                                    .setV3AndBelowProducerEpoch(producer.producerEpoch());
                    add.v3AndBelowTopics()
                            .add(
                                    new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                                            .setName("out")
                                            .setPartitions(
                                                    IntStream.range(0, partitions)
                                                            .boxed()
                                                            .toList()));
                    var topic =
                            site.call(add, 3, new AddPartitionsToTxnResponseData())
                                    .resultsByTopicV3AndBelow()
                                    .find("out");
                    verify(
                            topic.resultsByPartition().find(0).partitionErrorCode() == 0,
                            "%s",
                            topic);
                    someId = producer.producerId();
                });
    }

    private static boolean isOpen(Site site) throws IOException {
        var found = site.call(getDescribeWritersMethod(), "group_id: 'id-0'");
        return found.getWritersCount() == 1 && found.getWriters(0).getStaged().getOpen();
    }

    private static boolean newProducer(Site site) throws IOException {
        long id = site.call(getInitProducerMethod(), "topic: 'out'").getProducerId();
        return site.call(
                        getAppendMethod(),
                        "topic: 'out' partition: 0 producer_id: %d records {value: 'x'}",
                        id)
                .getPlaces(0)
                .hasOffset();
    }

    private static boolean newKafkaProducer(Site site) throws IOException {
        var producer = init(site, null);
        return site.produce(
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE,
                        producer.producerId(),
                        producer.producerEpoch(),
                        0,
                        new SimpleRecord(new byte[1])));
    }

    private static boolean writeHeaders(Site site, int size) throws IOException {
        Header[] headers = new Header[size];
        Arrays.fill(headers, new RecordHeader("h", new byte[1]));
        return site.produce(
                MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(0, null, new byte[1], headers)));
    }
}
