// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.kafka.cluster.Access;
import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.model.LogFailure;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Result of one item of an administrative request. Its message is null for a success. */
public record Outcome(Errors error, String message) {
    public static final Outcome DONE = new Outcome(Errors.NONE, null);

    public static final Outcome WITHOUT_SECURITY =
            new Outcome(
                    Errors.SECURITY_DISABLED,
                    "the cluster does not enforce TLS, so no rule or quota applies to this client; see docs/install/security.md");

    public static Outcome invalid(String why) {
        return new Outcome(Errors.INVALID_REQUEST, why);
    }

    /** Returns the outcome of a call that needs a permission on the cluster. */
    public static Outcome ofFailure(Throwable thrown) {
        return of(Failures.of(thrown));
    }

    public static Outcome of(LogFailure failure) {
        Errors error =
                switch (failure.error()) {
                    case INVALID_ARGUMENT, FEATURE_LEVEL_TOO_LOW -> Errors.INVALID_REQUEST;
                    case TOO_MANY_RULES -> Errors.POLICY_VIOLATION;
                    default -> KafkaErrors.ofCluster(failure);
                };
        return new Outcome(error, failure.message());
    }

    public static CompletableFuture<Outcome> of(CompletableFuture<?> change) {
        return change.handle((done, thrown) -> thrown == null ? DONE : ofFailure(thrown));
    }

    /**
     * Returns whether the caller has the right to change rules or quotas, and these would apply.
     */
    public static CompletableFuture<Outcome> ofEnforcedChange(
            Caller caller, Function<Caller, CompletableFuture<?>> requireRight) {
        return Access.isSecured(caller)
                .thenCompose(secured ->
                        secured
                                ? of(requireRight.apply(caller))
                                : completedFuture(WITHOUT_SECURITY))
                .exceptionally(Outcome::ofFailure);
    }

    public boolean isDone() {
        return error == Errors.NONE;
    }

    public short code() {
        return error.code();
    }
}
