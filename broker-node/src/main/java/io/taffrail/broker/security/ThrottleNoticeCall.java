// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.taffrail.api.QuotaPacingHeaders;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.api.v1.QuotaNotice;
import io.taffrail.broker.transport.stream.StreamResponse;
import java.util.function.Supplier;

/**
 * Wraps a server call whose client throttles itself, and tells that client how long to pause for
 * its quota. The time is sent in the headers, or in a notice before a response. Thread-safe.
 */
final class ThrottleNoticeCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Supplier<PrincipalThrottle> throttle;
    private volatile QuotaNotice last = QuotaNotice.getDefaultInstance();

    ThrottleNoticeCall(ServerCall<Q, R> call, Supplier<PrincipalThrottle> throttle) {
        super(call);
        this.throttle = throttle;
    }

    @Override
    public void sendHeaders(Metadata headers) {
        long waitMs = throttle.get().pauseMs(PrincipalThrottle.Rate.REQUESTS, true);
        if (waitMs > 0) {
            QuotaPacingHeaders.setWaitMs(headers, waitMs);
        }
        super.sendHeaders(headers);
    }

    @Override
    @SuppressWarnings("unchecked") // a notice has the type of the response after it
    public void sendMessage(R response) {
        if (response instanceof ProduceResponse produced
                && isNews(PrincipalThrottle.Rate.BYTES_IN, !produced.hasOpened())) {
            super.sendMessage((R) ProduceResponse.newBuilder().setQuota(last).build());
        } else if (response instanceof StreamResponse streamed
                && streamed.header() instanceof FetchResponse fetched
                && isNews(PrincipalThrottle.Rate.BYTES_OUT, !fetched.hasOpened())) {
            super.sendMessage(
                    (R) StreamResponse.of(FetchResponse.newBuilder().setQuota(last).build()));
        }
        super.sendMessage(response);
    }

    /** Returns whether the caller must pause, or has another quota than it knows. */
    private boolean isNews(PrincipalThrottle.Rate rate, boolean counts) {
        PrincipalThrottle present = throttle.get();
        long waitMs =
                Math.max(
                        present.pauseMs(rate, counts),
                        present.pauseMs(PrincipalThrottle.Rate.REQUESTS, counts));
        if (waitMs == 0 && present.perSecond(rate) == last.getBytesPerSecond()) {
            return false;
        }
        last =
                QuotaNotice.newBuilder()
                        .setBytesPerSecond(present.perSecond(rate))
                        .setWaitMs(waitMs)
                        .build();
        return true;
    }
}
