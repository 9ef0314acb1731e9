// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;

/**
 * Lends producer ids to Kafka connections whose producers are not idempotent, so that the gateway's
 * own retries are stored once. Connections reuse the ids, because brokers remember each one for
 * days. Thread-safe.
 */
public final class GatewayProducerIdPool {
    private static final int MAX_FREE = 4_096;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Id that one connection uses at a time. 0 if the cluster has given none. */
    static final class Loan {
        final long id;
        final String clusterId;
        private final String principal;
        private int lastEpoch;

        private Loan(long id, String clusterId, String principal) {
            this.id = id;
            this.clusterId = clusterId;
            this.principal = principal;
        }

        /** Returns an epoch that no partition has seen, so that sequences begin at 0. */
        int nextEpoch() {
            return ++lastEpoch;
        }
    }

    private final Deque<Loan> free = new ArrayDeque<>();

    /**
     * Completes on the caller's thread. Never fails, because writes do not need the controllers.
     */
    synchronized CompletableFuture<Loan> borrow(GatewayCaller caller, String clusterId) {
        for (Iterator<Loan> each = free.iterator(); each.hasNext(); ) {
            Loan loan = each.next();
            if (loan.clusterId.equals(clusterId) && loan.principal.equals(caller.principal())) {
                each.remove();
                return completedFuture(loan);
            }
        }
        return caller.callBesideRecords(
                        LogServiceGrpc.getInitProducerMethod(),
                        InitProducerRequest.getDefaultInstance(),
                        TIMEOUT)
                .handle((issued, thrown) ->
                        new Loan(
                                thrown == null ? issued.getProducerId() : 0,
                                clusterId,
                                caller.principal()));
    }

    synchronized void giveBack(Loan loan) {
        if (loan.id != 0 && loan.lastEpoch < Integer.MAX_VALUE / 2) {
            free.addFirst(loan);
        }
        if (free.size() > MAX_FREE) {
            free.removeLast();
        }
    }
}
