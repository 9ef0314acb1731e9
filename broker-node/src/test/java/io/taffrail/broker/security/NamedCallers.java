// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.MetadataUtils;
import io.taffrail.model.access.PrincipalRights;
import java.util.Optional;

/** Replacement for the access control that believes the principal in a header, and allows all. */
public final class NamedCallers implements ServerInterceptor {
    private static final Metadata.Key<String> NAME =
            Metadata.Key.of("test-principal", Metadata.ASCII_STRING_MARSHALLER);

    /** Returns an interceptor that makes a client this principal. */
    public static ClientInterceptor as(String principal) {
        Metadata headers = new Metadata();
        headers.put(NAME, principal);
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        CallRights rights =
                new CallRights(
                        Optional.ofNullable(headers.get(NAME)),
                        () -> PrincipalRights.ALL,
                        denied -> {},
                        why -> {});
        return Contexts.interceptCall(
                Context.current().withValue(CallRights.KEY, rights), call, headers, next);
    }
}
