// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.MetadataUtils;

/**
 * Interceptor that recognizes requests which another broker forwarded, so that they are not
 * forwarded again. It is for methods whose requests have no {@code routing} field.
 */
public final class ForwardedCalls implements ServerInterceptor {
    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("taffrail-forwarded", Metadata.ASCII_STRING_MARSHALLER);
    private static final Context.Key<Boolean> FORWARDED =
            Context.keyWithDefault("taffrail-forwarded", false);

    /** Returns whether another broker forwarded the current call. */
    public static boolean isForwarded() {
        return FORWARDED.get();
    }

    /** Returns whether the headers say that a broker forwards their call. Any client can say so. */
    public static boolean isMarked(Metadata headers) {
        return headers.containsKey(HEADER);
    }

    /** Returns a channel that marks its calls as forwarded. */
    static Channel marking(Channel channel) {
        Metadata header = new Metadata();
        header.put(HEADER, "1");
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(header));
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Context context = Context.current().withValue(FORWARDED, isMarked(headers));
        return Contexts.interceptCall(context, call, headers, next);
    }
}
