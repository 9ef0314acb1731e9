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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Member that runs the loop of the API reference. It ignores changes of its partitions, and notices
 * the end of its stream only after all responses before it.
 */
final class SimLoopMember extends SimMember {
    /** Record that the member has processed. */
    record Processed(int partition, long offset) {}

    private final ConsumeOpen options;
    private final List<Processed> processed = new ArrayList<>();
    private final Map<Long, Long> offsets = new HashMap<>(); // grant → next offset
    private final Map<Long, GroupPosition> uncommitted = new TreeMap<>(); // by grant
    private ClientCall<ConsumeRequest, ConsumeResponse> call;
    private int recordMs;
    private int recordsForCommit;
    private int processedAtCommit;
    private boolean busy;

    SimLoopMember(SimCluster cluster, SimGroup group, String label, ConsumeOpen options) {
        super(cluster, group, label, options.getMembership());
        this.options = options;
    }

    /** Sets the time that the member needs for each record from now on. */
    void needs(int newRecordMs) {
        recordMs = newRecordMs;
    }

    /** Makes the member collect so many records before it commits, unlike that loop. */
    void commitsAfter(int records) {
        recordsForCommit = records;
    }

    List<Processed> processed() {
        return processed;
    }

    /** Returns the positions that the member has reached and not committed. */
    List<GroupPosition> uncommitted() {
        return List.copyOf(uncommitted.values());
    }

    @Override
    long patienceMs() {
        return 3 * SimGroup.SESSION_MS; // as with gRPC's keepalive
    }

    @Override
    boolean isBusy() {
        return busy;
    }

    @Override
    void open(Membership.Builder membership) {
        uncommitted.clear();
        call = call(GroupServiceGrpc.getConsumeMethod(), this::onResponse);
        call.sendMessage(
                ConsumeRequest.newBuilder()
                        .setOpen(options.toBuilder().setMembership(membership))
                        .build());
    }

    private void onResponse(ConsumeResponse response) {
        if (response.hasJoined()) {
            joined(response.getJoined());
        }
        for (GrantedPosition assigned : toModel(response.getChanges().getAssignedList())) {
            invariants.assigned(assigned);
            offsets.put(assigned.grant(), assigned.position().offset());
        }
        if (response.hasNext()) {
            long end = response.getNext().getPosition().getOffset();
            Long start = offsets.put(response.getNext().getGrant(), end);
            busy = true;
            after(0, () -> process(response, start == null ? end : start));
        }
    }

    /** Processes a response from an offset on. Deleted records take no time. */
    private void process(ConsumeResponse response, long from) {
        GrantedPosition next = toModel(List.of(response.getNext())).get(0);
        for (long offset = from; offset < next.position().offset(); offset++) {
            invariants.processed(this, next, offset);
            processed.add(new Processed(next.partition().partition(), offset));
            if (recordMs > 0 && !response.hasExpectedOffset()) {
                long following = offset + 1;
                after(recordMs, () -> process(response, following));
                return;
            }
        }
        uncommitted.put(next.grant(), response.getNext());
        if (processed.size() - processedAtCommit >= recordsForCommit) {
            call.sendMessage(ConsumeRequest.newBuilder().addAllCommits(uncommitted()).build());
            uncommitted.clear();
            processedAtCommit = processed.size();
        }
        busy = false;
        call.request(1);
    }

    /** Does nothing, because each response starts its own work. */
    @Override
    void work() {}

    @Override
    void sendLeave() {
        kill(); // the loop ends only with its process
    }
}
