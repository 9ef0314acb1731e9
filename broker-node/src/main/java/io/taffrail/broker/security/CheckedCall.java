// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.LeaseGroupRequest;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.connection.ParsedRequest;
import io.taffrail.broker.transport.stream.StreamRefusals;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Enforces permissions and quotas on one gRPC call of an authenticated client, and writes its
 * refusals and administrative changes to the audit log. It checks each request before the handler
 * sees it, and ends the call if the client loses a permission. Runs on the connection's event loop,
 * unless a comment says otherwise.
 */
final class CheckedCall<Q, R> extends ServerCall.Listener<Q> {
    /** Limit of the permissions that one stream remembers. */
    private static final int MAX_USED = 20_000;

    private static final int PERMISSION_BYTES = 128;

    private final CallerIdentity caller;
    private final boolean isPaced; // by its caller
    private final MethodAccess access;
    private final PausableCallEvents<Q> events;
    private final PrincipalAccounts accounts;
    private final AuditLog audit;
    private final AuditLog.Subject subject;
    private final ConnectionThrottle.SecuredConnection link;
    private final SecuredServerCall<Q, R> responses;
    private final ServerCall<Q, R> noticed;
    private final Optional<ThrottledCall<Q, R>> paced;
    private final ClientMemory.HeldMemory memory;
    private final Set<Permission> used = new HashSet<>();
    private final StreamRefusals refusals = new StreamRefusals();

    /** Administrative request whose result is not in the audit log yet. */
    private final AtomicReference<Message> unaudited = new AtomicReference<>();

    private volatile Optional<ItemResultSummary> itemResults = Optional.empty();

    private ServerCall.Listener<Q> handler; // set by start
    private Runnable onEnd; // set by start
    private volatile PrincipalRights reviewed;
    private AccessPolicy reviewedUsers; // null until the first review; on its thread
    private Future<?> delay = CompletableFuture.completedFuture(null);
    private volatile boolean halfClosed; // only then does a unary handler act
    private Q delayed; // by the quota; null if there is none
    private long usedBytes;
    private boolean first = true;
    private boolean hasSlots;
    private boolean released;

    CheckedCall(
            ServerCall<Q, R> call,
            CallerIdentity caller,
            boolean isPaced,
            MethodAccess access,
            PausableCallEvents<Q> events,
            PrincipalAccounts accounts,
            AuditLog audit) {
        this.caller = caller;
        this.isPaced = isPaced;
        this.access = access;
        this.events = events;
        this.accounts = accounts;
        this.audit = audit;
        this.link = call.getAttributes().get(ConnectionThrottle.KEY);
        this.subject = AuditLog.Subject.of(caller.principal(), call);
        this.responses = new SecuredServerCall<>(call, this::maySend, this::auditChange);
        this.noticed =
                isPaced
                        ? new ThrottleNoticeCall<>(responses, () -> accounts.of(caller).throttle())
                        : responses;
        this.paced =
                counts(PrincipalThrottle.Rate.BYTES_OUT)
                        ? Optional.of(
                                new ThrottledCall<>(
                                        noticed,
                                        () -> accounts.of(caller).throttle(),
                                        isPaced,
                                        this::onReady,
                                        this::refuse))
                        : Optional.empty();
        this.memory = ClientMemory.holding(call.getAttributes());
        this.reviewed = rights();
    }

    /** Starts the handler, with the caller's rights in its context. */
    void start(Function<ServerCall<Q, R>, ServerCall.Listener<Q>> starter, Runnable whenEnded) {
        onEnd = whenEnded;
        CallRights rights =
                new CallRights(
                        accounts.isNode(caller)
                                ? Optional.empty()
                                : Optional.of(caller.principal()),
                        () ->
                                caller.isValidIn(accounts.image().access())
                                        ? rights()
                                        : AccessPolicy.EMPTY.rightsOf(caller.principal()),
                        missing -> link.loop().execute(() -> report(caller.lacksAll(missing))),
                        why -> link.loop().execute(() -> report(why)));
        handler =
                Contexts.interceptCall(
                        Context.current()
                                .withValues(CallRights.KEY, rights, StreamRefusals.KEY, refusals),
                        paced.isPresent() ? paced.get() : noticed,
                        new Metadata(),
                        (call, none) -> starter.apply(call));
    }

    private PrincipalRights rights() {
        return accounts.of(caller).rights();
    }

    // Requests

    @Override
    public void onMessage(Q request) {
        if (responses.hasEnded()) {
            ParsedRequest.discard(request);
            return;
        }
        Optional<MessageLite> message =
                request instanceof ParsedRequest own
                        ? own.parsed()
                        : Optional.of((MessageLite) request);
        if (message.isEmpty()) {
            handler.onMessage(request); // which refuses it
            return;
        }
        List<Permission> needed = access.needs().apply(message.get(), accounts.image());
        int slot = slotOf(message.get());
        hasSlots |= slot != 0;
        Optional<Permission> missing = missing(needed);
        if (missing.isPresent()) {
            ParsedRequest.discard(request);
            deny(slot, caller.lacks(missing.get()));
        } else {
            remember(needed);
            throttle(request, message.get(), !needed.isEmpty());
        }
    }

    private Optional<Permission> missing(Collection<Permission> needed) {
        for (Permission permission : needed) {
            if (!rights().allows(permission)) {
                return Optional.of(permission);
            }
        }
        return Optional.empty();
    }

    private void remember(List<Permission> needed) {
        for (Permission permission : needed) {
            usedBytes += used.add(permission) ? PERMISSION_BYTES + permission.name().length() : 0;
        }
        memory.set(usedBytes);
        if (hasSlots && used.size() > MAX_USED) {
            end(
                    LogFailure.of(
                            LogError.RECONNECT,
                            "this stream has used too many topics; open a new one"));
        }
    }

    /** Returns the slot of a request, or 0 if it has the whole call for itself. */
    private static int slotOf(MessageLite request) {
        if (request instanceof ProduceRequest produce) {
            return produce.getSlot();
        }
        return request instanceof FetchRequest fetch ? fetch.getSlot() : 0;
    }

    /** Refuses a request. A slot is closed alone, so that the client's other topics continue. */
    private void deny(int slot, LogFailure why) {
        if (slot == 0) {
            refuse(why);
        } else {
            report(why);
            refusals.onSlot(slot, why);
            long nanos = link.delayNanos(responses);
            if (nanos > 0) {
                events.pause();
                delay = link.later(nanos, () -> events.resume(() -> {}));
            }
        }
    }

    /**
     * Passes a request on when the quota allows it. Heartbeats, renewals and credit do not count,
     * because their delay would end sessions.
     */
    private void throttle(Q request, MessageLite message, boolean namesResources) {
        boolean waitsForBytes = first || counts(PrincipalThrottle.Rate.BYTES_IN);
        boolean isRenewal = message instanceof LeaseGroupRequest lease && lease.getLease() != 0;
        if (isRenewal || (!waitsForBytes && !namesResources)) {
            pass(request, message);
            return;
        }
        Optional<PrincipalThrottle.Rate> rate = waitsForBytes ? access.bytes() : Optional.empty();
        int bytes =
                request instanceof ParsedRequest own ? own.bytes() : message.getSerializedSize();
        long nanos;
        try {
            nanos = accounts.of(caller).throttle().admit(rate, bytes, isPaced);
        } catch (RefusedException e) {
            ParsedRequest.discard(request);
            report(e.failure());
            endAfterWrites(e.failure());
            return;
        }
        first = false;
        if (nanos == 0) {
            pass(request, message);
            return;
        }
        events.pause();
        delayed = request;
        memory.set(usedBytes + bytes);
        delay = link.later(nanos, () -> events.resume(() -> pass(request, message)));
    }

    private boolean counts(PrincipalThrottle.Rate rate) {
        return access.bytes().orElse(null) == rate;
    }

    private void pass(Q request, MessageLite message) {
        delayed = null;
        if (responses.hasEnded()) {
            ParsedRequest.discard(request);
        } else {
            memory.set(usedBytes);
            access.change()
                    .flatMap(part -> part.apply(message))
                    .ifPresent(change -> unaudited.compareAndSet(null, change));
            handler.onMessage(request);
        }
    }

    @Override
    public void onHalfClose() {
        if (unaudited.get() != null) { // the rules may have changed since the last review
            missing(used).map(caller::lacks).ifPresent(this::revoke);
            if (!caller.isValidIn(accounts.image().access())) {
                revoke(PasswordVerifier.wrong().failure());
            }
        }
        if (!responses.hasEnded()) {
            halfClosed = true;
            handler.onHalfClose();
        }
    }

    // Responses, on any thread

    private boolean maySend(R response) {
        if (unaudited.get() != null) {
            itemResults = ItemResultSummary.of((Message) response);
        }
        // A member that takes over the id of another one can inherit partitions that it did not ask
        // for.
        if (response instanceof StreamResponse streamed
                && streamed.header() instanceof ConsumeResponse consumed
                && consumed.hasNext()) {
            Permission read = Permission.onTopic(Operation.READ, consumed.getNext().getTopic());
            if (!rights().allows(read)) {
                refuse(caller.lacks(read));
                return false;
            }
        }
        return true;
    }

    @Override
    public void onReady() {
        if (!released) {
            handler.onReady();
        }
    }

    private void auditChange(Status result) {
        Message request = unaudited.getAndSet(null);
        if (request != null) {
            audit.changed(subject, result.getCode(), itemResults, request);
        }
    }

    // The end

    /**
     * Ends the call if its token has expired, or its password or permissions are gone. On the
     * thread of the reviews.
     */
    @SuppressWarnings("ReferenceEquality") // rights are the same object until the policy changes
    void review(long nowMs) {
        // A change or a write that has begun cannot be stopped, and its caller needs the result.
        if (halfClosed && (unaudited.get() != null || counts(PrincipalThrottle.Rate.BYTES_IN))) {
            return;
        }
        PrincipalRights now = rights();
        AccessPolicy policy = accounts.image().access();
        boolean isRevoked =
                (reviewedUsers == null || !policy.keepsUsersOf(reviewedUsers))
                        && !caller.isValidIn(policy);
        reviewedUsers = policy;
        if (isRevoked) {
            endAfterWrites(
                    LogFailure.of(
                            LogError.RECONNECT,
                            "the user of this call has changed; call again with the present password"));
        } else if (caller.isKeyWithdrawn().getAsBoolean()) {
            endAfterWrites(
                    LogFailure.of(
                            LogError.RECONNECT,
                            "the issuer has withdrawn a key that may have signed the token of this call; call again"));
        } else if (nowMs >= caller.expiresMs()) {
            endAfterWrites(
                    LogFailure.of(
                            LogError.RECONNECT,
                            "the token of this call has expired; call again with a new one"));
        } else if (now != reviewed) {
            reviewed = now;
            link.loop().execute(() -> missing(used).map(caller::lacks).ifPresent(this::revoke));
        }
    }

    /**
     * Ends the call. The client of a stream with slots opens them again, and learns then which are
     * refused.
     */
    private void revoke(LogFailure why) {
        audit.refused(subject, why);
        endAfterWrites(hasSlots ? LogFailure.of(LogError.RECONNECT, why.message()) : why);
    }

    /**
     * Lets Produce take no more requests, and answer those that are in the log. A client without
     * idempotence would store them again. Ends other calls at once. From any thread.
     */
    private void endAfterWrites(LogFailure why) {
        if (counts(PrincipalThrottle.Rate.BYTES_IN)
                && responses.getMethodDescriptor().getType()
                        == MethodDescriptor.MethodType.BIDI_STREAMING) {
            link.loop().execute(() -> refusals.onCall(why));
        } else {
            end(why);
        }
    }

    private void refuse(LogFailure why) {
        report(why);
        end(why);
    }

    private void report(LogFailure why) {
        audit.refused(subject, why);
        link.onRefusal(responses);
    }

    /**
     * Ends the call. Its handler stops at once, even if the client reads nothing more. From any
     * thread.
     */
    private void end(LogFailure why) {
        if (responses.end(why)) {
            link.loop().execute(this::onCancel);
        }
    }

    @Override
    public void onCancel() {
        if (release()) {
            responses.endReason().ifPresent(refusals::onCall);
            handler.onCancel();
        }
    }

    @Override
    public void onComplete() {
        if (responses.hasEnded()) {
            onCancel();
        } else if (release()) {
            handler.onComplete();
        }
    }

    private boolean release() {
        if (released) {
            return false;
        }
        released = true;
        delay.cancel(false);
        ParsedRequest.discard(delayed);
        paced.ifPresent(ThrottledCall::release);
        memory.set(0);
        auditChange(Status.CANCELLED);
        onEnd.run();
        return true;
    }
}
