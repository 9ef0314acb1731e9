// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.grpc.Status;
import io.taffrail.api.internal.v1.PeerServiceGrpc;
import io.taffrail.api.internal.v1.ReachRequest;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.peer.GrpcFutures;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.model.cluster.BrokerEntry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks that all active brokers have been able to connect to this one since its start. A new pod
 * has another address under the old name, and DNS caches keep the old one for a while. If a rolling
 * restart went on meanwhile, this broker would get leaderships that no follower can reach.
 * Thread-safe.
 */
public final class PeerReachabilityCheck {
    private static final Duration TIMEOUT = PeerMethods.TIMEOUT.plusSeconds(1);

    private final int brokerId;
    private final ClusterView cluster;
    private final PeerChannels peers;
    private final Set<Integer> asked = ConcurrentHashMap.newKeySet(); // and not refused since
    private final Set<Integer> confirmed = ConcurrentHashMap.newKeySet();
    private final Map<Integer, String> failures = new ConcurrentHashMap<>();
    private volatile boolean complete;

    public PeerReachabilityCheck(int brokerId, ClusterView cluster, PeerChannels peers) {
        this.brokerId = brokerId;
        this.cluster = cluster;
        this.peers = peers;
    }

    /**
     * Asks the brokers that have not reached this one yet, and returns why the first of them has
     * not. Once it has returned empty, it always does. Does not block.
     */
    public Optional<String> check() {
        if (complete) {
            return Optional.empty();
        }
        List<BrokerEntry> missing =
                cluster.image().brokers().stream().filter(this::isAwaited).toList();
        if (missing.isEmpty()) {
            complete = true;
            return Optional.empty();
        }
        missing.stream().filter(peer -> asked.add(peer.brokerId())).forEach(this::ask);
        int first = missing.get(0).brokerId();
        return Optional.of(
                "broker %d has not reached this broker yet: %s"
                        .formatted(first, failures.getOrDefault(first, "waiting for its attempt")));
    }

    private boolean isAwaited(BrokerEntry peer) {
        return peer.brokerId() != brokerId
                && peer.active()
                && peer.apiAddress().isPresent()
                && !confirmed.contains(peer.brokerId());
    }

    private void ask(BrokerEntry peer) {
        var call =
                PeerServiceGrpc.newFutureStub(
                                peers.channel(
                                        peer.apiAddress().orElseThrow(), PeerChannels.Use.CONTROL))
                        .withDeadline(peers.deadlineAfter(TIMEOUT))
                        .reach(ReachRequest.newBuilder().setBrokerId(brokerId).build());
        GrpcFutures.whenDone(
                call,
                _ -> confirmed.add(peer.brokerId()),
                failure -> onFailure(peer.brokerId(), failure));
    }

    private void onFailure(int peerId, Throwable failure) {
        Status status = Status.fromThrowable(failure);
        boolean isRefusal =
                status.getCode() == Status.Code.UNAVAILABLE && status.getCause() == null;
        failures.put(
                peerId, isRefusal ? String.valueOf(status.getDescription()) : "it cannot be asked");
        asked.remove(peerId);
    }
}
