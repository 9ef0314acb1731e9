// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import com.google.errorprone.annotations.FormatMethod;
import io.grpc.Status.Code;

/** Reasons for which the gateway itself refuses a request. The API has its own reasons. */
enum Mistake {
    INVALID_HTTP(400, Code.INVALID_ARGUMENT),
    INVALID_HEADER(400, Code.INVALID_ARGUMENT),
    UNKNOWN_PARAMETER(400, Code.INVALID_ARGUMENT),
    INVALID_PARAMETER(400, Code.INVALID_ARGUMENT),
    INVALID_TOKEN(400, Code.INVALID_ARGUMENT),
    INVALID_JSON(400, Code.INVALID_ARGUMENT),
    INVALID_BODY(400, Code.INVALID_ARGUMENT),
    TOO_MANY_PARTITIONS(400, Code.FAILED_PRECONDITION),
    FOREIGN_ORIGIN(403, Code.PERMISSION_DENIED),
    UNKNOWN_HOST(403, Code.PERMISSION_DENIED),
    UNKNOWN_ROUTE(404, Code.UNIMPLEMENTED),
    WRONG_METHOD(405, Code.UNIMPLEMENTED),
    BODY_TOO_SLOW(408, Code.DEADLINE_EXCEEDED),
    TASK_LOST(409, Code.ABORTED),
    BODY_TOO_LARGE(413, Code.RESOURCE_EXHAUSTED),
    UNSUPPORTED_ENCODING(415, Code.UNIMPLEMENTED),
    TIME_UNKNOWN(503, Code.UNAVAILABLE);

    private final int status;
    private final Code code;

    Mistake(int status, Code code) {
        this.status = status;
        this.code = code;
    }

    @FormatMethod
    HttpFailure because(String format, Object... values) {
        return HttpFailure.refusal(status, code, name(), format.formatted(values));
    }
}
