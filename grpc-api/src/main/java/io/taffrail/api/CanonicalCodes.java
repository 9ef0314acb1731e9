// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.grpc.Status;
import io.taffrail.model.LogError.CanonicalCode;

/** Mapping of the model's names of gRPC's canonical codes to gRPC's own. */
public final class CanonicalCodes {
    private CanonicalCodes() {}

    public static Status.Code toGrpc(CanonicalCode code) {
        return switch (code) {
            case UNAVAILABLE -> Status.Code.UNAVAILABLE;
            case DEADLINE_EXCEEDED -> Status.Code.DEADLINE_EXCEEDED;
            case ABORTED -> Status.Code.ABORTED;
            case OUT_OF_RANGE -> Status.Code.OUT_OF_RANGE;
            case FAILED_PRECONDITION -> Status.Code.FAILED_PRECONDITION;
            case INVALID_ARGUMENT -> Status.Code.INVALID_ARGUMENT;
            case NOT_FOUND -> Status.Code.NOT_FOUND;
            case ALREADY_EXISTS -> Status.Code.ALREADY_EXISTS;
            case RESOURCE_EXHAUSTED -> Status.Code.RESOURCE_EXHAUSTED;
            case DATA_LOSS -> Status.Code.DATA_LOSS;
            case UNAUTHENTICATED -> Status.Code.UNAUTHENTICATED;
            case PERMISSION_DENIED -> Status.Code.PERMISSION_DENIED;
        };
    }
}
