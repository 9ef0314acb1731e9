// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import com.google.rpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.concurrent.CompletionException;

/**
 * Turns every way in which the Kafka gateway's call to the cluster can fail into a {@link
 * LogFailure}, and says which failures are transient.
 */
public final class GatewayCallFailures {
    private GatewayCallFailures() {}

    /**
     * Returns why a call failed.
     *
     * @throws CompletionException if the cause is a bug of the gateway
     */
    public static LogFailure of(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        if (cause instanceof RefusedException refused) {
            return refused.failure();
        }
        if (cause instanceof StatusRuntimeException failed) {
            return of(StatusProto.fromThrowable(cause), failed);
        }
        throw new CompletionException(cause);
    }

    private static LogFailure of(Status detailed, StatusRuntimeException thrown) {
        return of(
                detailed != null
                        ? detailed
                        : Status.newBuilder()
                                .setCode(thrown.getStatus().getCode().value())
                                .setMessage(thrown.getMessage())
                                .build());
    }

    public static LogFailure of(Status status) {
        return StatusTranslator.fromStatus(status)
                .orElseGet(() -> {
                    LogFailure failure = LogFailure.of(withoutReason(status), status.getMessage());
                    return StatusTranslator.field(status).map(failure::inField).orElse(failure);
                });
    }

    private static LogError withoutReason(Status status) {
        return switch (io.grpc.Status.fromCodeValue(status.getCode()).getCode()) {
            case INVALID_ARGUMENT -> LogError.INVALID_ARGUMENT;
            case UNIMPLEMENTED -> LogError.NODE_TOO_OLD;
            case DEADLINE_EXCEEDED -> LogError.NOT_COMMITTED_IN_TIME;
            default -> LogError.LEADER_UNKNOWN;
        };
    }

    /** Returns whether the same request may succeed later. */
    public static boolean passes(LogFailure failure) {
        return switch (failure.error()) {
            case NOT_LEADER,
                    LEADER_UNKNOWN,
                    SHUTTING_DOWN,
                    RECONNECT,
                    NOT_CONTROLLER,
                    NOT_ENOUGH_REPLICAS,
                    NOT_COMMITTED_IN_TIME,
                    STALE_EPOCH,
                    DISK_FULL,
                    QUOTA_EXCEEDED,
                    OVERLOADED,
                    CORRUPT_LOG,
                    READ_FAILED ->
                    true;
            default -> false;
        };
    }

    /**
     * Returns whether only the way to the leader has failed, so that another attempt is likely to
     * succeed soon.
     */
    static boolean isOfRoute(LogFailure failure) {
        return switch (failure.error()) {
            case NOT_LEADER, LEADER_UNKNOWN, SHUTTING_DOWN, RECONNECT -> true;
            default -> false;
        };
    }
}
