// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import io.grpc.ClientCall;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.model.group.MemberState;
import io.taffrail.simulation.SimCluster;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.LongStream;

/**
 * Member that uses Join and Commit, as client libraries do. It counts offsets up to the committed
 * end without fetching records. Its commits go through any broker, so they can overtake each other.
 */
final class SimJoinMember extends SimMember {
    private static final int RECORDS = 20;

    private final MemberState state = new MemberState();
    private ClientCall<JoinRequest, JoinResponse> call;

    SimJoinMember(SimCluster cluster, SimGroup group, String label, Membership terms) {
        super(cluster, group, label, terms);
    }

    @Override
    long patienceMs() {
        return SimGroup.SESSION_MS / 2;
    }

    @Override
    void open(Membership.Builder membership) {
        call = call(GroupServiceGrpc.getJoinMethod(), this::onResponse);
        membership.addAllOwned(GroupPositionTranslator.toProto(state.reconnect(nowMs())));
        call.sendMessage(JoinRequest.newBuilder().setOpen(membership).build());
    }

    private void onResponse(JoinResponse response) {
        state.heard(nowMs());
        if (response.hasJoined()) {
            joined(response.getJoined());
            state.joined(response.getJoined().getSessionTimeoutMs(), nowMs());
        }
        AssignmentChanges changes = response.getChanges();
        List<GrantedPosition> assigned = toModel(changes.getAssignedList());
        assigned.forEach(invariants::assigned);
        state.changed(toModel(changes.getLostList()), toModel(changes.getRevokedList()), assigned);
        call.sendMessage(releasing(isWorking() ? state.release(nowMs()) : List.of()).build());
    }

    @Override
    void work() {
        state.owned().forEach(this::process);
        List<GrantedPosition> released =
                joinedAs().isPresent() ? state.release(nowMs()) : List.of();
        if (!released.isEmpty()) {
            call.sendMessage(releasing(released).build());
        }
        List<GrantedPosition> positions = state.uncommitted();
        if (!positions.isEmpty() && random().nextInt(3) == 0) {
            commit(positions);
        }
    }

    private void process(GrantedPosition from) {
        TopicPartition partition = from.partition();
        long start = from.position().offset();
        long end =
                Math.min(
                        start + RECORDS,
                        cluster.invariants()
                                .committedEnd(partition.topicId(), partition.partition()));
        GrantedPosition next = from.at(new LogPosition(end, OptionalInt.empty()));
        if (end > start && state.deliver(next, nowMs())) {
            LongStream.range(start, end)
                    .forEach(offset -> invariants.processed(this, from, offset));
            state.processed(next);
        }
    }

    private void commit(List<GrantedPosition> positions) {
        CommitRequest request =
                CommitRequest.newBuilder()
                        .setGroupId(SimGroup.NAME)
                        .addAllPositions(GroupPositionTranslator.toProto(positions))
                        .build();
        door.moveOn(Optional.empty());
        door.<CommitResponse>call(
                channel -> GroupServiceGrpc.newFutureStub(channel).commit(request),
                response -> committed(positions, response),
                failure -> {});
    }

    private void committed(List<GrantedPosition> positions, CommitResponse response) {
        for (int i = 0; i < positions.size(); i++) {
            if (response.getResults(i).getCode() == 0) {
                invariants.acknowledged(positions.get(i));
                state.committed(positions.get(i));
            } else {
                state.lost(positions.get(i));
            }
        }
    }

    @Override
    void sendLeave() {
        call.sendMessage(releasing(state.leave()).setLeave(true).build());
    }

    private static JoinRequest.Builder releasing(List<GrantedPosition> positions) {
        return JoinRequest.newBuilder().addAllReleased(GroupPositionTranslator.toProto(positions));
    }
}
