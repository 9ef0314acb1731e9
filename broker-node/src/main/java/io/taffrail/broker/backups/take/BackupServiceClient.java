// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.grpc.MethodDescriptor;
import io.taffrail.api.internal.v1.BackupServiceGrpc;
import io.taffrail.api.internal.v1.CopyRequest;
import io.taffrail.api.internal.v1.CopyResponse;
import io.taffrail.api.internal.v1.HoldRequest;
import io.taffrail.api.internal.v1.HoldResponse;
import io.taffrail.api.internal.v1.PrepareRequest;
import io.taffrail.api.internal.v1.PrepareResponse;
import io.taffrail.api.internal.v1.ReleaseRequest;
import io.taffrail.api.internal.v1.ReleaseResponse;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.model.cluster.BrokerEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Calls BackupService at any broker, for the broker that takes a recovery point. A call to this
 * broker goes directly to its {@link BackupMethods}. Each failure is an {@link
 * BackupFailedException} that names the broker. Thread-safe.
 */
public final class BackupServiceClient {
    private static final Duration AT_MOST = Duration.ofSeconds(10);

    private final int brokerId;
    private final RequestForwarder forwarding;
    private final BackupMethods own;

    public BackupServiceClient(int brokerId, RequestForwarder forwarding, BackupMethods own) {
        this.brokerId = brokerId;
        this.forwarding = forwarding;
        this.own = own;
    }

    CompletableFuture<PrepareResponse> prepare(BrokerEntry broker, PrepareRequest request) {
        return call(broker, BackupServiceGrpc.getPrepareMethod(), request, own::prepare, AT_MOST);
    }

    /** Gives up when the hold has ended by itself. */
    CompletableFuture<HoldResponse> hold(BrokerEntry broker, HoldRequest request) {
        return call(
                broker,
                BackupServiceGrpc.getHoldMethod(),
                request,
                own::hold,
                Duration.ofMillis(request.getLimitMs()).plusSeconds(1));
    }

    CompletableFuture<ReleaseResponse> release(BrokerEntry broker, ReleaseRequest request) {
        return call(broker, BackupServiceGrpc.getReleaseMethod(), request, own::release, AT_MOST);
    }

    CompletableFuture<CopyResponse> copy(BrokerEntry broker, CopyRequest request) {
        return call(broker, BackupServiceGrpc.getCopyMethod(), request, own::copy, AT_MOST);
    }

    private <Q, R> CompletableFuture<R> call(
            BrokerEntry broker,
            MethodDescriptor<Q, R> method,
            Q request,
            Function<Q, CompletableFuture<R>> here,
            Duration atMost) {
        CompletableFuture<R> answer =
                broker.brokerId() == brokerId
                        ? CompletableFuture.completedFuture(request).thenCompose(here)
                        : forwarding.callBroker(
                                method, request, atMost, broker.apiAddress().orElseThrow());
        return answer.exceptionally(thrown -> {
            throw new BackupFailedException(
                    "broker %d: %s"
                            .formatted(broker.brokerId(), BackupFailedException.describe(thrown)));
        });
    }
}
