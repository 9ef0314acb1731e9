// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.LeaseGroupRequest;
import io.taffrail.api.v1.LeaseGroupResponse;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.ConsumerGroup;
import io.taffrail.kafka.group.KafkaGroupMembership;
import io.taffrail.model.PlainText;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the calls with which a gateway takes, renews and returns the lease of a Kafka group, which
 * is its right to coordinate that group. For the coordinator's thread.
 *
 * @param holder address of this gateway
 * @param report describes the members of a group for the cluster's tools
 */
record GatewayLeaseCalls(
        String holder, Function<KafkaGroupMembership.View, LeaseGroupRequest.Builder> report) {
    private static final Logger LOG = LoggerFactory.getLogger(GatewayLeaseCalls.class);
    private static final int RENEWALS_IN_A_LEASE = 4;

    /** Short, so that another broker can be tried before the lease ends. */
    private static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(2);

    /**
     * Takes or renews the lease for a client that waits. Completes with the members that a former
     * holder has left.
     */
    CompletableFuture<Optional<KafkaGroupMembership.View>> take(
            HostedGroup group, GatewayCaller caller, long nowMs) {
        return caller.callPatiently(
                        GroupServiceGrpc.getLeaseGroupMethod(), requestFor(group).build())
                .thenApply(granted -> {
                    note(group, granted, nowMs);
                    group.continueAfter(granted.getGeneration());
                    return GroupStateCodec.read(granted.getHandover());
                });
    }

    CompletableFuture<Void> renew(HostedGroup group, GatewayCaller caller, long nowMs) {
        return caller.call(
                        GroupServiceGrpc.getLeaseGroupMethod(),
                        requestFor(group).build(),
                        RENEWAL_TIMEOUT)
                .thenAccept(granted -> note(group, granted, nowMs));
    }

    private static void note(HostedGroup group, LeaseGroupResponse granted, long askedMs) {
        group.lease = granted.getLease();
        group.leaseEndMs = askedMs + granted.getTimeoutMs();
        group.renewalMs = askedMs + granted.getTimeoutMs() / RENEWALS_IN_A_LEASE;
    }

    /**
     * Returns the lease after the last commit, and leaves any members to the next holder. Never
     * fails, because a lease also ends by itself.
     */
    CompletableFuture<Void> release(HostedGroup group) {
        LeaseGroupRequest.Builder request = requestWithHandover(group).setRelease(true);
        return group.commits
                .thenCompose(done ->
                        group.nextCaller()
                                .callPatiently(
                                        GroupServiceGrpc.getLeaseGroupMethod(), request.build()))
                .handle((response, thrown) -> null);
    }

    /**
     * Completes when the next holder would get the present assignments, also after a crash. Each
     * store has the whole group, so one is in flight at a time, and the changes meanwhile share the
     * next.
     */
    CompletableFuture<?> store(HostedGroup group, GatewayCaller caller) {
        if (group.nextStore != null) {
            return group.nextStore;
        }
        if (group.storedRevision == group.revision() && !group.stored.isCompletedExceptionally()) {
            return group.stored;
        }
        long waitMs =
                group.storedMs
                        + ConsumerGroup.pauseMs(group.members().size())
                        - LeaseKeeper.nowMs();
        group.nextStore =
                group.stored
                        .handle((response, thrown) -> null)
                        .thenComposeAsync(
                                _ -> storeNow(group, caller),
                                waitMs <= 0 ? caller.thread() : caller.after(waitMs));
        return group.nextStore;
    }

    private CompletableFuture<Void> storeNow(HostedGroup group, GatewayCaller caller) {
        group.nextStore = null;
        group.storedMs = LeaseKeeper.nowMs();
        group.storedRevision = group.revision();
        long revision = group.consumers.revision();
        CompletableFuture<Void> stored =
                caller.callPatiently(
                                GroupServiceGrpc.getLeaseGroupMethod(),
                                requestWithHandover(group).build())
                        .thenRun(() -> group.confirmedRevision = revision);
        group.stored = stored;
        return stored;
    }

    private LeaseGroupRequest.Builder requestWithHandover(HostedGroup group) {
        KafkaGroupMembership.View view = group.members().view();
        LeaseGroupRequest.Builder request =
                requestFor(group, view)
                        .setHandoverVersion(group.revision())
                        .setGeneration(group.generation());
        ByteString state = GroupStateCodec.write(view);
        if (state.size() > GroupStateCodec.MAX_BYTES) {
            LOG.warn(
                    "group {} is too large to be stored; its members will join again if this process ends",
                    PlainText.line(group.id));
        } else if (view.longestSessionMs() > 0) {
            request.setHandover(state).setHandoverMs(view.longestSessionMs());
        }
        return request;
    }

    private LeaseGroupRequest.Builder requestFor(HostedGroup group) {
        return requestFor(group, group.members().view());
    }

    private LeaseGroupRequest.Builder requestFor(
            HostedGroup group, KafkaGroupMembership.View view) {
        group.reported = view.state();
        return report.apply(view)
                .setGroupId(group.id)
                .setHolder(holder)
                .setLease(group.lease)
                .setRebalancing(view.state() != ClassicGroup.State.STABLE);
    }
}
