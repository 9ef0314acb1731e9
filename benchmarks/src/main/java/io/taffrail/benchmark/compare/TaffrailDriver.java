// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.ConsumerSettings;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.model.batch.Partitioner;
import io.taffrail.model.cluster.TopicEntry;
import java.io.Reader;
import java.io.Writer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;

/** Client of Taffrail. */
final class TaffrailDriver implements Client {
    private final TaffrailClient client;
    private final List<ManagedChannel> channels;
    private final AtomicInteger committers = new AtomicInteger();

    TaffrailDriver(String bootstrap) {
        client = TaffrailClient.connect(bootstrap);
        channels =
                Stream.of(bootstrap.split(","))
                        .map(address ->
                                NettyChannelBuilder.forTarget(address)
                                        .usePlaintext()
                                        .directExecutor()
                                        .build())
                        .toList();
    }

    @Override
    public void createTopic(String topic, List<List<Integer>> replicas, boolean fsync)
            throws Exception {
        client.admin()
                .createTopic(
                        NewTopic.named(topic)
                                .withAssignments(replicas)
                                .withConfig("flush", fsync ? "commit" : "os"))
                .get();
    }

    @Override
    public void deleteTopic(String topic) throws Exception {
        client.admin().deleteTopic(topic).get();
    }

    @Override
    public Writer writer(String topic, Load load) {
        Producer producer = client.newProducer(sending(load));
        return new Writer() {
            @Override
            public void send(int partition, byte[] value, Consumer<Throwable> done) {
                send(ProducerRecord.of(topic, value).withPartition(partition), done);
            }

            @Override
            public void send(byte[] key, byte[] value, Consumer<Throwable> done) {
                send(ProducerRecord.of(topic, key, value), done);
            }

            private void send(ProducerRecord record, Consumer<Throwable> done) {
                var sent = producer.send(record);
                if (done != null) {
                    var _ = sent.whenComplete((where, failure) -> done.accept(failure));
                }
            }

            @Override
            public void flush() {
                producer.flush();
            }

            @Override
            public void close() {
                producer.close();
            }
        };
    }

    private static ProducerSettings sending(Load load) {
        return load.tuning().map(TaffrailDriver::tuned).orElseGet(ProducerSettings::defaults);
    }

    private static ProducerSettings tuned(Load.Tuning tuning) {
        return ProducerSettings.defaults()
                .withBatchBytes(tuning.batchBytes())
                .withLinger(Duration.ofMillis(tuning.lingerMs()))
                .withMaxBufferedBytes(tuning.bufferBytes())
                .withCompression(tuning.codec());
    }

    @Override
    public TransactionalWriter transactionalWriter(String group, String topic, Load load) {
        return new Transacting(
                client.newTransactionalProducer(
                        group, TransactionSettings.defaults().withSending(sending(load))),
                topic);
    }

    @Override
    public Transformer transformer(String group, String input, String output, Load load) {
        GroupConsumerSettings settings = GroupConsumerSettings.defaults().withAutoCommit(false);
        GroupConsumer consumer =
                client.newGroupConsumer(
                        group,
                        List.of(input),
                        settings.withReading(settings.reading().withMaxPollRecords(1)));
        return new Transforming(
                consumer,
                client.newTransactionalProducer(
                        consumer, TransactionSettings.defaults().withSending(sending(load))),
                output);
    }

    private static class Transacting implements TransactionalWriter {
        private final TransactionalProducer producer;
        private final String topic;

        Transacting(TransactionalProducer producer, String topic) {
            this.producer = producer;
            this.topic = topic;
        }

        @Override
        public void send(int partition, byte[] value) {
            producer.send(ProducerRecord.of(topic, value).withPartition(partition));
        }

        @Override
        public void commit() {
            producer.commit();
        }

        @Override
        public void commitAndContinue() {
            var _ = producer.commitAsync(); // a failure also fails the last commit
        }

        @Override
        public void close() {
            producer.close();
        }
    }

    private static final class Transforming extends Transacting implements Transformer {
        private final GroupConsumer consumer;

        Transforming(GroupConsumer consumer, TransactionalProducer producer, String output) {
            super(producer, output);
            this.consumer = consumer;
        }

        @Override
        public boolean poll() {
            return !consumer.poll(POLL).isEmpty();
        }

        @Override
        public void close() {
            super.close();
            consumer.close();
        }
    }

    @Override
    public Reader reader(String topic) {
        var consumer =
                client.newConsumer(ConsumerSettings.defaults().withMaxPollRecords(POLL_RECORDS));
        consumer.assign(PartitionRef.of(topic, 0), StartFrom.earliest());
        return new Reader() {
            @Override
            public int poll(ObjIntConsumer<byte[]> receiver) {
                return pass(consumer.poll(POLL), receiver);
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    private static int pass(List<ConsumerRecord> records, ObjIntConsumer<byte[]> receiver) {
        for (ConsumerRecord record : records) {
            receiver.accept(record.value(), record.partition());
        }
        return records.size();
    }

    @Override
    public Reader groupReader(String group, String topic, Load load) {
        GroupConsumerSettings settings = GroupConsumerSettings.defaults();
        if (load.tuning().isPresent()) {
            settings =
                    settings.withReading(
                            settings.reading()
                                    .withMaxBufferedBytes(FETCH_BYTES)
                                    .withMaxPollRecords(TUNED_POLL_RECORDS));
        }
        return member(group, topic, settings);
    }

    @Override
    public Member member(String group, String topic) {
        return member(group, topic, GroupConsumerSettings.defaults().withAutoCommit(false));
    }

    private Member member(String group, String topic, GroupConsumerSettings settings) {
        GroupConsumer consumer = client.newGroupConsumer(group, List.of(topic), settings);
        return new Member() {
            @Override
            public int poll(ObjIntConsumer<byte[]> receiver) {
                return pass(consumer.poll(POLL), receiver);
            }

            @Override
            public void commit(Consumer<Throwable> done) {
                var _ =
                        consumer.commitAsync()
                                .whenComplete((none, failure) -> done.accept(failure));
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    @Override
    public Committer committer(String group, String topic) {
        StubCommitter committer =
                new StubCommitter(
                        channels.get(committers.getAndIncrement() % channels.size()), group);
        committer.join(topic);
        return committer;
    }

    @Override
    public int coordinator(String group) throws Exception {
        var partitions = client.admin().describeTopic(TopicEntry.GROUPS).get().partitions();
        return partitions
                .get(Partitioner.partitionOf(group.getBytes(UTF_8), partitions.size()))
                .leaderId()
                .orElseThrow();
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        client.close();
    }
}
