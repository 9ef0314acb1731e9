// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import io.grpc.ClientCall;
import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.Membership;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimHistory;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.LongStream;

/** Member that uses Consume with a limit of its own. Checks what is delivered. */
final class SimConsumeMember extends SimMember {
    private final int maxUncommitted;
    private final Queue<ConsumeResponse> received = new ArrayDeque<>();
    private final Map<Long, Long> expected = new HashMap<>(); // grant → next offset
    private ClientCall<ConsumeRequest, ConsumeResponse> call;

    SimConsumeMember(SimCluster cluster, SimGroup group, String label, Membership terms) {
        super(cluster, group, label, terms);
        this.maxUncommitted = random().nextBoolean() ? 50 : 1_000;
    }

    @Override
    long patienceMs() {
        return 3 * SimGroup.SESSION_MS; // as with gRPC's keepalive
    }

    @Override
    void open(Membership.Builder membership) {
        received.clear();
        call = call(GroupServiceGrpc.getConsumeMethod(), this::onResponse);
        ConsumeOpen open =
                ConsumeOpen.newBuilder()
                        .setMembership(membership)
                        .setMaxUncommittedRecords(maxUncommitted)
                        .build();
        call.sendMessage(ConsumeRequest.newBuilder().setOpen(open).build());
    }

    private void onResponse(ConsumeResponse response) {
        if (response.hasJoined()) {
            joined(response.getJoined());
        }
        for (GroupPosition lost : response.getChanges().getLostList()) {
            expected.remove(lost.getGrant());
            received.removeIf(each -> each.getNext().getGrant() == lost.getGrant());
        }
        for (GrantedPosition assigned : toModel(response.getChanges().getAssignedList())) {
            invariants.assigned(assigned);
            expected.put(assigned.grant(), assigned.position().offset());
        }
        if (response.hasNext()) {
            received.add(response);
            check(response);
        }
    }

    private void check(ConsumeResponse response) {
        SimHistory history = cluster.clients().history();
        GroupPosition next = response.getNext();
        Long offset = expected.put(next.getGrant(), next.getPosition().getOffset());
        if (offset == null || offset != firstOffset(response)) {
            history.anomaly("%s expected offset %s, and got %s".formatted(this, offset, response));
        }
        if (response.hasExpectedOffset()
                && next.getPosition().getOffset() > history.mayBeginAt(next.getPartition())) {
            history.anomaly("G9: %s skips records that exist: %s".formatted(this, response));
        }
        if (received.stream().mapToInt(ConsumeResponse::getRecordsCount).sum() > maxUncommitted) {
            history.anomaly("%s has over %d uncommitted records".formatted(this, maxUncommitted));
        }
    }

    private static long firstOffset(ConsumeResponse response) {
        return response.hasExpectedOffset()
                ? response.getExpectedOffset()
                : response.getNext().getPosition().getOffset() - response.getRecordsCount();
    }

    @Override
    void work() {
        while (joinedAs().isPresent() && !received.isEmpty()) {
            ConsumeResponse response = received.remove();
            GrantedPosition next = toModel(List.of(response.getNext())).get(0);
            LongStream.range(firstOffset(response), next.position().offset())
                    .forEach(offset -> invariants.processed(this, next, offset));
            call.sendMessage(ConsumeRequest.newBuilder().addCommits(response.getNext()).build());
        }
    }

    @Override
    void sendLeave() {
        call.sendMessage(ConsumeRequest.newBuilder().setLeave(true).build());
    }
}
