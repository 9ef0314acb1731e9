// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.taffrail.api.QuotaPacingHeaders;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.connection.CallCloser;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.connection.InternalErrors;
import io.taffrail.broker.transport.server.ApiSecurity;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/**
 * Intercepts every call to a secured node. It authenticates the caller, and puts a {@link
 * CheckedCall} before the handler, which checks permissions and quotas.
 */
final class SecurityInterceptor implements ApiSecurity {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private final Supplier<NodeTls> tls;
    private final Authenticator authenticator;
    private final PrincipalAccounts accounts;
    private final ConnectionThrottle connections;
    private final AuditLog audit;
    private final ExpiringCertificates expiring;
    private final CertifiedConnections certified;
    private final SignInCall.Service signIn;
    private final Set<CheckedCall<?, ?>> open = ConcurrentHashMap.newKeySet();

    SecurityInterceptor(
            Supplier<NodeTls> tls,
            Authenticator authenticator,
            PrincipalAccounts accounts,
            ConnectionThrottle connections,
            AuditLog audit,
            ExpiringCertificates expiring,
            CertifiedConnections certified,
            PasswordVerifier passwords) {
        this.signIn = new SignInCall.Service(authenticator, passwords, accounts, audit);
        this.expiring = expiring;
        this.certified = certified;
        this.tls = tls;
        this.authenticator = authenticator;
        this.accounts = accounts;
        this.connections = connections;
        this.audit = audit;
    }

    @Override
    public SslContext tls(boolean forNode) {
        return forNode ? tls.get().apiForNodes() : tls.get().api();
    }

    @Override
    public ServerServiceDefinition signIn() {
        return signIn.definition();
    }

    @Override
    public void onConnection(Channel channel, Attributes.Builder attributes) {
        attributes.set(ConnectionThrottle.KEY, connections.open(channel));
    }

    @Override
    public void onLocalConnection(Channel channel, Attributes.Builder attributes) {
        attributes.set(ConnectionThrottle.KEY, connections.openLocal(channel));
    }

    @Override
    public void onHandshake(Channel channel, Attributes attributes, SSLSession session) {
        certified.watch(channel, session);
        var _ =
                authenticator
                        .identify(new Authenticator.Peer(session, null, false), null)
                        .whenComplete((caller, refusal) -> {
                            if (caller == null || !accounts.isNode(caller)) {
                                expiring.onHandshake(session);
                            }
                        })
                        .thenRun(attributes.get(ConnectionThrottle.KEY)::keepOpen);
    }

    @Override
    public void onFailedHandshake(SocketAddress address, Throwable cause) {
        audit.refusedHandshake("API", address, cause);
    }

    /**
     * Ends the calls whose token has expired, or whose password or permission is gone. Call this
     * several times a second.
     */
    void review(long nowMs) {
        open.forEach(call -> call.review(nowMs));
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        ConnectionThrottle.SecuredConnection link =
                call.getAttributes().get(ConnectionThrottle.KEY);
        PausableCallEvents<Q> events =
                new PausableCallEvents<>(
                        bug -> CallCloser.with(call, InternalErrors.toStatus(bug, nameOf(call))));
        long delayNanos = link.delayNanos(call);
        if (delayNanos == 0) {
            identify(call, headers, next, events);
        } else {
            Future<?> turn = link.later(delayNanos, () -> identify(call, headers, next, events));
            Context.current().addListener(ended -> turn.cancel(false), Runnable::run);
        }
        return events;
    }

    private <Q, R> void identify(
            ServerCall<Q, R> call,
            Metadata headers,
            ServerCallHandler<Q, R> next,
            PausableCallEvents<Q> events) {
        ConnectionThrottle.SecuredConnection link =
                call.getAttributes().get(ConnectionThrottle.KEY);
        String authorization = headers.get(AUTHORIZATION);
        CompletableFuture<CallerIdentity> identity =
                link.known(authorization, accounts.image().access())
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() ->
                                authenticator.identify(Authenticator.Peer.of(call), authorization));
        BiConsumer<CallerIdentity, Throwable> proceed =
                (caller, refusal) -> {
                    if (caller == null) {
                        refuseIdentity(call, refusal, Authenticator.claimedName(authorization));
                    } else {
                        link.onIdentified(caller);
                        link.onProved(call, authorization, caller);
                        admit(
                                call,
                                caller,
                                QuotaPacingHeaders.isOffered(headers),
                                events,
                                checked -> next.startCall(checked, headers));
                    }
                };
        var _ =
                identity.whenCompleteAsync(
                        (caller, refusal) -> events.resume(() -> proceed.accept(caller, refusal)),
                        identity.isDone() ? MoreExecutors.directExecutor() : link.loop());
    }

    private void refuseIdentity(ServerCall<?, ?> call, Throwable thrown, String claimedName) {
        if (!(Futures.causeOf(thrown) instanceof RefusedException refused)) {
            throw new IllegalStateException("the check of an identity has failed", thrown);
        }
        if (refused.failure().error() != LogError.LEADER_UNKNOWN) { // this node has just started
            audit.refusedIdentity(
                    AuditLog.Subject.of(CallerIdentity.ANONYMOUS, call),
                    refused.failure(),
                    accounts.existingUser(claimedName));
            ConnectionThrottle.SecuredConnection link =
                    call.getAttributes().get(ConnectionThrottle.KEY);
            if (claimedName.isEmpty()) {
                link.onRefusal(call);
            } else {
                link.onRefusedPassword(call);
            }
        }
        CallCloser.with(call, StatusTranslator.toException(refused.failure()));
    }

    private <Q, R> void admit(
            ServerCall<Q, R> call,
            CallerIdentity caller,
            boolean isPaced,
            PausableCallEvents<Q> events,
            Function<ServerCall<Q, R>, ServerCall.Listener<Q>> handler) {
        Optional<MethodAccess> access = MethodTable.of(nameOf(call));
        boolean isNode = accounts.isNode(caller);
        Optional<LogFailure> doubt =
                accounts.doubtAbout(
                        caller,
                        access.flatMap(known -> known.change()).isPresent(),
                        !MethodTable.isForAnyIdentity(call.getMethodDescriptor()));
        if (access.isEmpty() || (access.get().nodesOnly() && !isNode)) {
            refuse(
                    call,
                    caller.principal(),
                    LogFailure.of(LogError.ACCESS_DENIED, nameOf(call) + " is not open to clients")
                            .with("principal", caller.principal()));
        } else if (doubt.isPresent()) {
            CallCloser.with(call, StatusTranslator.toException(doubt.get()));
        } else if (isNode && access.get().change().isEmpty()) {
            if (!caller.equals(CallerIdentity.PLAINTEXT)) {
                call.getAttributes().get(ClientMemory.KEY).stopCounting();
            }
            events.deliverTo(handler.apply(call));
        } else {
            CheckedCall<Q, R> checked =
                    new CheckedCall<>(call, caller, isPaced, access.get(), events, accounts, audit);
            checked.start(handler, () -> open.remove(checked));
            open.add(checked);
            events.deliverTo(checked);
        }
    }

    private void refuse(ServerCall<?, ?> call, String principal, LogFailure why) {
        ConnectionThrottle.SecuredConnection link =
                call.getAttributes().get(ConnectionThrottle.KEY);
        audit.refused(AuditLog.Subject.of(principal, call), why);
        link.onRefusal(call);
        CallCloser.with(call, StatusTranslator.toException(why));
    }

    private static String nameOf(ServerCall<?, ?> call) {
        return call.getMethodDescriptor().getFullMethodName();
    }
}
