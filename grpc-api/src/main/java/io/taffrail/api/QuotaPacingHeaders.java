// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.common.base.Strings;
import com.google.common.primitives.Longs;
import io.grpc.Metadata;
import java.util.Objects;

/**
 * Reads and writes the gRPC headers with which a caller offers to keep to its quota by itself, and
 * the broker tells it how long to wait. See {@code QuotaNotice}.
 */
public final class QuotaPacingHeaders {
    private static final Metadata.Key<String> PACED =
            Metadata.Key.of("taffrail-paced", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> WAIT_MS =
            Metadata.Key.of("taffrail-wait-ms", Metadata.ASCII_STRING_MARSHALLER);

    private QuotaPacingHeaders() {}

    public static void offer(Metadata requestHeaders) {
        requestHeaders.put(PACED, "true");
    }

    public static boolean isOffered(Metadata requestHeaders) {
        return requestHeaders.containsKey(PACED);
    }

    public static void setWaitMs(Metadata responseHeaders, long waitMs) {
        responseHeaders.put(WAIT_MS, Long.toString(waitMs));
    }

    /** Returns 0 if the headers name no time. */
    public static long waitMs(Metadata responseHeaders) {
        return Objects.requireNonNullElse(
                Longs.tryParse(Strings.nullToEmpty(responseHeaders.get(WAIT_MS))), 0L);
    }
}
