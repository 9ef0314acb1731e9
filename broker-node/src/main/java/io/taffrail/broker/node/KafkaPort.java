// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.taffrail.api.transport.KafkaTls;
import io.taffrail.model.config.KafkaListener;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Lets a node start, watch and stop the Kafka gateway that runs in its process. The command line
 * supplies the implementation, so the gateway reaches the node only through the public API.
 */
public interface KafkaPort extends AutoCloseable {
    /**
     * Settings that the node chooses for it.
     *
     * @param localApi returns a channel to the node's API without a socket, for the calls of one
     *     client. Its calls ignore flow control and executors: they run on the client's event loop,
     *     on which this must be called, after the TLS handler was added
     * @param tls empty if the node has no certificate
     * @param heapBytes its part of the heap, which has {@code processBytes}
     * @param maxSockets number of connections that the limit of open files leaves to it
     * @param hasJoined returns whether the broker has taken up its partitions since its start
     */
    record PortSettings(
            int brokerId,
            Function<Channel, io.grpc.Channel> localApi,
            List<KafkaListener> listeners,
            boolean createsTopics,
            Optional<KafkaTls> tls,
            long heapBytes,
            long processBytes,
            int maxSockets,
            BooleanSupplier hasJoined,
            MeterRegistry registry) {}

    /** Function that starts it. */
    interface Starter {
        KafkaPort start(PortSettings site) throws IOException;
    }

    /** Returns the size of the largest stored batch that its clients can write and read. */
    int maxBatchBytes();

    /** Text of a notice for the cluster's health. */
    record Notice(String summary, String advice) {}

    /** Returns a notice if consumers have stopped at a batch that is too large. Does not block. */
    Optional<Notice> unreadableBatches();

    /**
     * Returns the budgets that refuse clients now, each with what makes room in it. Does not block.
     */
    Map<String, String> spentBudgets();

    /** Leaves its groups to other brokers. Blocks. */
    void handOverGroups();

    /** Waits some seconds for producers that would not notice the end of their connection. */
    void awaitSilentProducers();

    /**
     * Hands over its groups, answers the writes in progress, and stops. Blocks. May be called
     * twice.
     */
    @Override
    void close();
}
