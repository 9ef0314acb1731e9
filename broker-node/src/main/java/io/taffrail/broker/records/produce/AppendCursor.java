// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.taffrail.api.internal.v1.EncodedCursor;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.TopicImage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * State of an idempotent producer in one topic, which its client keeps between calls of Append. The
 * same cursor and records always give the same partitions and sequences, so that the logs recognise
 * a retry (P23). Immutable.
 */
final class AppendCursor {
    private final EncodedCursor state;
    private final TopicId topicId;

    private AppendCursor(EncodedCursor state) {
        this.state = state;
        this.topicId = TopicId.parse(state.getTopicId());
    }

    /** Returns the cursor of a producer that has not written in this epoch. */
    static AppendCursor first(long producerId, int producerEpoch, TopicImage topic) {
        int partitions = topic.partitions().size();
        EncodedCursor.Builder state =
                EncodedCursor.newBuilder()
                        .setProducerId(producerId)
                        .setProducerEpoch(producerEpoch)
                        .setTopicId(topic.topic().topicId().toString())
                        .setKeylessPartition(Math.floorMod(producerId, partitions));
        return new AppendCursor(widen(state, partitions).build());
    }

    /**
     * Decodes a cursor that a client sent. A forged one can do no more than the producer's fields
     * of the request, so it needs no signature.
     */
    static AppendCursor decode(ByteString bytes) throws RefusedException {
        try {
            EncodedCursor state = EncodedCursor.parseFrom(bytes);
            if (isPossible(state)) {
                return new AppendCursor(state);
            }
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw invalid();
        }
        throw invalid();
    }

    private static boolean isPossible(EncodedCursor state) {
        return state.getProducerId() > 0
                && state.getProducerEpoch() >= 0
                && state.getKeylessPartition() >= 0
                && state.getKeylessPartition() < state.getSequencesCount()
                && state.getLeaderEpochsCount() == state.getSequencesCount()
                && state.getSequencesList().stream().allMatch(sequence -> sequence >= 0)
                && state.getLeaderEpochsList().stream().allMatch(epoch -> epoch >= 0);
    }

    private static RefusedException invalid() {
        return RefusedException.invalidArgument(
                "cursor", "must be the cursor that InitProducer or the last Append returned");
    }

    ByteString encode() {
        return state.toByteString();
    }

    long producerId() {
        return state.getProducerId();
    }

    TopicId topicId() {
        return topicId;
    }

    int partitionCount() {
        return state.getSequencesCount();
    }

    int keylessPartition() {
        return state.getKeylessPartition();
    }

    /** Returns the producer, and the sequence of its next record in a partition. */
    ProducerSequence producer(int partition) {
        return new ProducerSequence(
                state.getProducerId(),
                state.getProducerEpoch(),
                knows(partition) ? state.getSequences(partition) : 0);
    }

    /** Returns the query for a leader that has all batches that were acknowledged (P14). */
    PartitionQuery query(String topic, int partition) {
        return new PartitionQuery(
                topic,
                partition,
                Optional.of(topicId),
                knows(partition)
                        ? OptionalInt.of(state.getLeaderEpochs(partition))
                        : OptionalInt.empty());
    }

    private boolean knows(int partition) {
        return partition >= 0 && partition < partitionCount();
    }

    /**
     * Returns the cursor that follows a request whose records are all stored.
     *
     * @param partitionCount number of the topic's partitions, as far as this broker knows
     */
    AppendCursor after(List<PartitionAppendResult> results, int partitionCount) {
        EncodedCursor.Builder next = widen(state.toBuilder(), partitionCount);
        for (PartitionAppendResult result : results) {
            int partition = result.partition();
            int epoch = ((PartitionAppendOutcome.Appended) result.outcome()).leaderEpoch();
            widen(next, partition + 1)
                    .setSequences(
                            partition, producer(partition).plus(result.records().size()).sequence())
                    .setLeaderEpochs(partition, Math.max(epoch, next.getLeaderEpochs(partition)));
        }
        next.setKeylessPartition((keylessPartition() + 1) % next.getSequencesCount());
        return new AppendCursor(next.build());
    }

    private static EncodedCursor.Builder widen(EncodedCursor.Builder state, int partitionCount) {
        while (state.getSequencesCount() < partitionCount) {
            state.addSequences(0).addLeaderEpochs(0);
        }
        return state;
    }
}
