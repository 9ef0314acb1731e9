// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.rpc.Status;
import io.grpc.Metadata;
import io.grpc.Status.Code;
import io.grpc.protobuf.StatusProto;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * Converts the error of a leader, to which this broker has forwarded a request, to the error that
 * the client gets. A leader that is stopping or cannot be reached becomes LEADER_UNKNOWN, because
 * this broker can continue to serve the client.
 */
final class LeaderErrorTranslator {
    /**
     * Codes that the leader also uses without a reason. Other codes without a reason mean that the
     * leader could not be reached.
     */
    private static final Set<Code> DECIDED =
            EnumSet.of(Code.INVALID_ARGUMENT, Code.RESOURCE_EXHAUSTED, Code.UNIMPLEMENTED);

    private LeaderErrorTranslator() {}

    /** Returns the status for the client after the leader closed a slot with {@code said}. */
    static Status closed(Status said, Elsewhere leader) {
        Optional<LogFailure> failure = StatusTranslator.fromStatus(said);
        // Only the leader is stopping. This broker can continue to serve the client.
        return failure.isPresent() && failure.get().error() == LogError.SHUTTING_DOWN
                ? unknown(leader, "the leader of %s is stopping".formatted(leader.partition()))
                : said;
    }

    /** Returns the status for the client after a call to the leader ended. */
    static Status ended(io.grpc.Status status, Metadata trailers, Elsewhere leader) {
        if (StatusTranslator.fromTrailers(status, trailers).isPresent()
                || DECIDED.contains(status.getCode())) {
            return closed(StatusProto.fromStatusAndTrailers(status, trailers), leader);
        }
        return unknown(
                leader,
                "broker %d, which leads %s, cannot be reached: %s %s"
                        .formatted(
                                leader.leaderId(),
                                leader.partition(),
                                status.getCode(),
                                Optional.ofNullable(status.getDescription()).orElse("")));
    }

    /**
     * Returns the same as {@link #ended(io.grpc.Status, Metadata, Elsewhere)}, for the exception of
     * a failed call.
     */
    static Status ended(Throwable thrown, Elsewhere leader) {
        Metadata trailers = io.grpc.Status.trailersFromThrowable(thrown);
        return ended(
                io.grpc.Status.fromThrowable(thrown),
                trailers == null ? new Metadata() : trailers,
                leader);
    }

    private static Status unknown(Elsewhere leader, String message) {
        return StatusTranslator.toStatus(
                LogFailure.of(LogError.LEADER_UNKNOWN, message)
                        .with("leader_epoch", leader.leaderEpoch()));
    }
}
