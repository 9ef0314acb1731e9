// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.model.LogFailure;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * Holds the Kafka error code and message for one item of an administrative request. The message is
 * null for a success.
 */
public record KafkaAdminOutcome(Errors error, String message) {
    public static final KafkaAdminOutcome DONE = new KafkaAdminOutcome(Errors.NONE, null);

    public static final KafkaAdminOutcome WITHOUT_SECURITY =
            new KafkaAdminOutcome(
                    Errors.SECURITY_DISABLED,
                    "the cluster does not enforce TLS, so no rule or quota applies to this client; see docs/install/security.md");

    public static KafkaAdminOutcome invalid(String why) {
        return new KafkaAdminOutcome(Errors.INVALID_REQUEST, why);
    }

    /** Returns the outcome of a call that needs a permission on the cluster. */
    public static KafkaAdminOutcome ofFailure(Throwable thrown) {
        return of(GatewayCallFailures.of(thrown));
    }

    public static KafkaAdminOutcome of(LogFailure failure) {
        Errors error =
                switch (failure.error()) {
                    case INVALID_ARGUMENT, FEATURE_LEVEL_TOO_LOW -> Errors.INVALID_REQUEST;
                    case TOO_MANY_RULES -> Errors.POLICY_VIOLATION;
                    default -> KafkaErrors.ofCluster(failure);
                };
        return new KafkaAdminOutcome(error, failure.message());
    }

    public static CompletableFuture<KafkaAdminOutcome> of(CompletableFuture<?> change) {
        return change.handle((done, thrown) -> thrown == null ? DONE : ofFailure(thrown));
    }

    /**
     * Returns whether the caller has the right to change rules or quotas, and these would apply.
     */
    public static CompletableFuture<KafkaAdminOutcome> ofEnforcedChange(
            GatewayCaller caller, Function<GatewayCaller, CompletableFuture<?>> requireRight) {
        return GatewayAccessCalls.isSecured(caller)
                .thenCompose(secured ->
                        secured
                                ? of(requireRight.apply(caller))
                                : completedFuture(WITHOUT_SECURITY))
                .exceptionally(KafkaAdminOutcome::ofFailure);
    }

    public boolean isDone() {
        return error == Errors.NONE;
    }

    public short code() {
        return error.code();
    }
}
