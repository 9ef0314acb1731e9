// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PlanReassignmentResponse;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.replication.decide.LeaderState;
import io.taffrail.broker.replication.decide.LeadershipStart;
import io.taffrail.broker.replication.decide.LogRemovals;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.network.SimNetwork;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.simulation.raft.Decisions;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Bugs that the simulation of age must find. Each is planted from outside, by a setting, a
 * decision, an answer or a disk that makes correct nodes act like faulty ones. The checks do not
 * know which one is planted.
 */
enum AgeBug {
    NONE,
    /** Tombstones do not wait for readers. */
    TOMBSTONES_GO_AT_ONCE,
    /** Tombstones do not wait for a replica that is away, so its deleted keys come back. */
    TOMBSTONES_WAIT_FOR_NO_REPLICA,
    /** Tombstones are never removed. */
    TOMBSTONES_STAY,
    /** Readers do not get a tombstone at the end of a log. */
    LAST_TOMBSTONE_IS_MISSING,
    /** Each closed segment makes compaction copy the whole log. */
    UNCHANGED_SEGMENTS_REWRITTEN,
    /** Compaction takes the reserve for free space. */
    COMPACTION_IGNORES_RESERVE,
    /** A replica that has moved away keeps its space. */
    MOVED_LOGS_KEEP_THEIR_SPACE,
    /** A copy of a compacted log begins again after each interruption. */
    INTERRUPTED_COPY_STARTS_OVER,
    /** A decommission loses its throttle. */
    THROTTLE_IS_LOST,
    /** A broker is not emptied while another dead one has to leave too. */
    DEAD_BROKERS_WAIT_FOR_EACH_OTHER,
    /** A balance moves only the topic whose name comes first. */
    BALANCE_TAKES_THE_FIRST_TOPIC;

    PlantedBug ofReplicas() {
        return this == TOMBSTONES_WAIT_FOR_NO_REPLICA
                ? PlantedBug.TOMBSTONES_WAIT_FOR_NOBODY
                : PlantedBug.NONE;
    }

    /** Returns the settings that brokers follow for a topic. */
    Map<String, String> configsOf(AgeTopic topic) {
        Map<String, String> configs = topic.configs();
        switch (this) {
            case TOMBSTONES_GO_AT_ONCE -> configs.put("delete.retention.ms", "0");
            case TOMBSTONES_STAY ->
                    configs.put("delete.retention.ms", "" + Duration.ofDays(1000).toMillis());
            default -> {}
        }
        return configs;
    }

    Decisions decisions() {
        return (state, command, at, timeMs) ->
                state.decide(misread(command, state.image()), at, timeMs);
    }

    private MetadataCommand misread(MetadataCommand command, MetadataImage image) {
        if (this == THROTTLE_IS_LOST
                && command instanceof MetadataCommand.DecommissionBroker leave) {
            return new MetadataCommand.DecommissionBroker(
                    leave.brokerId(), leave.cancel(), OptionalLong.empty());
        }
        if (this == DEAD_BROKERS_WAIT_FOR_EACH_OTHER
                && command instanceof MetadataCommand.DrainBroker
                && image.brokers().stream()
                                .filter(broker -> broker.fenced() && broker.decommissioning())
                                .count()
                        > 1) {
            return new MetadataCommand.ProveMajority(); // changes nothing
        }
        return command;
    }

    void plantIn(SimBroker broker) {
        if (this == INTERRUPTED_COPY_STARTS_OVER) {
            broker.leadWith(AgeBug::restartingCopies);
        }
    }

    private static LeaderState restartingCopies(LeadershipStart start) {
        return new LeaderState(start) {
            @Override
            public boolean isOvertaken(FollowerOpenRequest open, LogRemovals here) {
                return super.isOvertaken(open, here)
                        || open.logEndOffset() < here.tombstoneHorizon();
            }
        };
    }

    void plantIn(SimNetwork network) {
        switch (this) {
            case LAST_TOMBSTONE_IS_MISSING ->
                    rewrite(network, LogServiceGrpc.getReadMethod(), AgeBug::withoutLastTombstone);
            case BALANCE_TAKES_THE_FIRST_TOPIC ->
                    rewrite(
                            network,
                            AdminServiceGrpc.getPlanReassignmentMethod(),
                            AgeBug::withFirstTopic);
            default -> {}
        }
    }

    private static <R extends MessageLite> void rewrite(
            SimNetwork network, MethodDescriptor<?, R> method, UnaryOperator<R> lie) {
        network.rewrite(
                method.getFullMethodName(),
                answer ->
                        lie.apply(method.parseResponse(new ByteArrayInputStream(answer)))
                                .toByteArray());
    }

    private static ReadResponse withoutLastTombstone(ReadResponse answer) {
        return answer.toBuilder()
                .clearRecords()
                .addAllRecords(
                        answer.getRecordsList().stream()
                                .filter(record ->
                                        record.hasValue()
                                                || record.getOffset() + 1
                                                        < answer.getHighWatermark())
                                .toList())
                .build();
    }

    private static PlanReassignmentResponse withFirstTopic(PlanReassignmentResponse plan) {
        Function<PartitionReassignment, String> topic = move -> move.getPartition().getTopic();
        List<PartitionReassignment> moves = plan.getReassignmentsList();
        List<PartitionReassignment> kept =
                moves.stream()
                        .filter(move -> topic.apply(move).equals(topic.apply(moves.get(0))))
                        .toList();
        return plan.toBuilder().clearReassignments().addAllReassignments(kept).build();
    }

    FileSystem onDisk(FileSystem disk) {
        return switch (this) {
            case UNCHANGED_SEGMENTS_REWRITTEN -> WrongDisks.copyingAllSegments(disk);
            case COMPACTION_IGNORES_RESERVE -> WrongDisks.hidingTheReserve(disk);
            case MOVED_LOGS_KEEP_THEIR_SPACE -> WrongDisks.keepingDeletedLogs(disk);
            default -> disk;
        };
    }
}
