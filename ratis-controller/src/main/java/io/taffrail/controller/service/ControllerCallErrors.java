// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.controller.quorum.CommandTooLargeException;
import io.taffrail.controller.quorum.NotActiveException;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.model.Futures;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Creates the gRPC errors with which a controller answers failed calls, such as NOT_CONTROLLER with
 * the address of the active controller.
 */
final class ControllerCallErrors {
    private ControllerCallErrors() {}

    static StatusRuntimeException notController(CommandProposer proposer) {
        return notController(proposer.activeControllerId(), proposer::apiAddress);
    }

    static StatusRuntimeException notController(Quorum quorum) {
        return notController(quorum.leaderNodeId(), quorum::apiAddress);
    }

    /**
     * Returns the error of a controller that is not active. It contains the active controller's
     * address, because the broker may not know it.
     */
    private static StatusRuntimeException notController(
            OptionalInt activeId, IntFunction<Optional<HostPort>> apiAddress) {
        LogFailure failure =
                LogFailure.of(LogError.NOT_CONTROLLER, "this node is not the active controller");
        if (activeId.isPresent()) {
            int id = activeId.getAsInt();
            failure = failure.with("controller_id", id);
            Optional<HostPort> address = apiAddress.apply(id);
            if (address.isPresent()) {
                failure = failure.with("controller_address", address.get().toString());
            }
        }
        return StatusTranslator.toException(failure);
    }

    /**
     * Returns the error for a failed proposal. The caller should retry after NOT_CONTROLLER, here
     * or at another controller. INTERNAL means a bug.
     */
    static StatusRuntimeException proposal(Throwable thrown, CommandProposer proposer) {
        return proposal(thrown, () -> notController(proposer));
    }

    static StatusRuntimeException proposal(
            Throwable thrown, Supplier<StatusRuntimeException> notController) {
        Throwable cause = Futures.causeOf(thrown);
        if (cause instanceof StatusRuntimeException status) {
            return status;
        }
        if (cause instanceof NotActiveException) {
            return notController.get();
        }
        if (cause instanceof CommandTooLargeException tooLarge) {
            return StatusTranslator.toException(tooLarge.failure());
        }
        return io.grpc.Status.INTERNAL.withDescription(cause.getMessage()).asRuntimeException();
    }

    static StatusRuntimeException malformed(IllegalArgumentException e) {
        return io.grpc.Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
}
