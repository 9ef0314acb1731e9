// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Member of a Taffrail group on generated stubs, because the Java client commits only records that
 * it has read.
 */
final class StubCommitter implements Client.Committer, StreamObserver<JoinResponse> {
    private final ManagedChannel channel;
    private final String group;
    private final Map<Long, GroupPosition> owned = new ConcurrentHashMap<>(); // by grant
    private StreamObserver<JoinRequest> requests; // guarded by this
    private long committed;

    StubCommitter(ManagedChannel channel, String group) {
        this.channel = channel;
        this.group = group;
    }

    synchronized void join(String topic) {
        requests = GroupServiceGrpc.newStub(channel).join(this);
        requests.onNext(
                JoinRequest.newBuilder()
                        .setOpen(Membership.newBuilder().setGroupId(group).addTopics(topic))
                        .build());
    }

    @Override
    public synchronized void onNext(JoinResponse response) {
        AssignmentChanges changes = response.getChanges();
        changes.getLostList().forEach(lost -> owned.remove(lost.getGrant()));
        changes.getRevokedList().forEach(revoked -> owned.remove(revoked.getGrant()));
        changes.getAssignedList().forEach(assigned -> owned.put(assigned.getGrant(), assigned));
        requests.onNext(JoinRequest.newBuilder().addAllReleased(changes.getRevokedList()).build());
    }

    @Override
    public void onError(Throwable failure) {
        owned.clear();
    }

    @Override
    public void onCompleted() {
        owned.clear();
    }

    @Override
    public boolean commit() {
        List<GroupPosition> positions = List.copyOf(owned.values());
        if (positions.size() != 1) {
            return false;
        }
        GroupPosition position = positions.get(0);
        committed++; // in the metadata, because a position must not pass the end of the log
        CommitRequest request =
                CommitRequest.newBuilder()
                        .setGroupId(group)
                        .addPositions(position.toBuilder().setMetadata(Long.toString(committed)))
                        .build();
        return GroupServiceGrpc.newBlockingStub(channel).commit(request).getResults(0).getCode()
                == 0;
    }

    @Override
    public synchronized void close() {
        requests.onNext(JoinRequest.newBuilder().setLeave(true).build());
    }
}
