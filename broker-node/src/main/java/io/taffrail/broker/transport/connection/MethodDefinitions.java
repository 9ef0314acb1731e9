// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import static io.taffrail.model.Invariants.check;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Builder of gRPC services from handlers, one for each method of the generated service. */
public final class MethodDefinitions {
    private MethodDefinitions() {}

    /** Handler of a call that is answered with a stream. */
    public interface StreamingHandler<Q, R> {
        /** Starts the stream. Must set the observer's handlers before it returns. */
        void start(Q request, ServerCallStreamObserver<R> observer, StreamLifetime lifetime);
    }

    /**
     * Returns a method with a single response. If the handler throws or its future fails, the
     * exception becomes the status of the call.
     */
    public static <Q, R> ServerMethodDefinition<?, ?> unary(
            MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
        return ServerMethodDefinition.create(
                method,
                ServerCalls.asyncUnaryCall(
                        (request, observer) -> answer(method, handler.apply(request), observer)));
    }

    /** Returns a method as {@link #unary} does, whose handler also gets the call's metadata. */
    public static <Q, R> ServerMethodDefinition<?, ?> unaryWithHeaders(
            MethodDescriptor<Q, R> method, BiFunction<Q, Metadata, CompletableFuture<R>> handler) {
        ServerCallHandler<Q, R> calls =
                (call, headers) ->
                        ServerCalls.<Q, R>asyncUnaryCall((request, observer) ->
                                        answer(method, handler.apply(request, headers), observer))
                                .startCall(call, headers);
        return ServerMethodDefinition.create(method, calls);
    }

    private static <Q, R> void answer(
            MethodDescriptor<Q, R> method,
            CompletableFuture<R> answer,
            StreamObserver<R> observer) {
        ((ServerCallStreamObserver<R>) observer)
                .setOnCancelHandler(
                        () -> {}); // ignore responses after a cancellation, instead of throwing
        var _ =
                answer.handle(
                                (response, thrown) -> {
                                    finish(method, response, thrown, observer);
                                    return null;
                                })
                        .exceptionally( // a bug; log it, because no caller sees this future
                                bug -> InternalErrors.toStatus(bug, method.getFullMethodName()));
    }

    private static <R> void finish(
            MethodDescriptor<?, R> method,
            R response,
            Throwable thrown,
            StreamObserver<R> observer) {
        if (thrown == null) {
            observer.onNext(response);
            observer.onCompleted();
        } else {
            observer.onError(InternalErrors.toStatus(thrown, method.getFullMethodName()));
        }
    }

    /**
     * Returns a method that answers with a stream. The handler must end the stream with the
     * lifetime of its connection.
     */
    public static <Q, R> ServerMethodDefinition<?, ?> serverStreaming(
            MethodDescriptor<Q, R> method, StreamingHandler<Q, R> handler) {
        ServerCallHandler<Q, R> calls =
                (call, headers) -> {
                    StreamLifetime lifetime = StreamLifetime.of(call);
                    return ServerCalls.<Q, R>asyncServerStreamingCall((request, observer) ->
                                    handler.start(
                                            request,
                                            (ServerCallStreamObserver<R>) observer,
                                            lifetime))
                            .startCall(call, headers);
                };
        return ServerMethodDefinition.create(method, calls);
    }

    /**
     * Returns a service with the name and schema of {@code generated}, so that clients and
     * reflection see no difference.
     *
     * @throws io.taffrail.model.BrokenInvariantException if a method is missing or belongs to
     *     another service
     */
    public static ServerServiceDefinition service(
            ServiceDescriptor generated, Collection<ServerMethodDefinition<?, ?>> definitions) {
        check(
                methodNames(generated).equals(methodNames(definitions)),
                "%s: expected the methods %s, found %s",
                generated.getName(),
                methodNames(generated),
                methodNames(definitions));
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(generated.getName())
                        .setSchemaDescriptor(generated.getSchemaDescriptor());
        definitions.forEach(definition -> descriptor.addMethod(definition.getMethodDescriptor()));
        ServerServiceDefinition.Builder service =
                ServerServiceDefinition.builder(descriptor.build());
        definitions.forEach(service::addMethod);
        return service.build();
    }

    private static Set<String> methodNames(ServiceDescriptor descriptor) {
        Set<String> names = new HashSet<>();
        descriptor.getMethods().forEach(method -> names.add(method.getFullMethodName()));
        return names;
    }

    private static Set<String> methodNames(Collection<ServerMethodDefinition<?, ?>> definitions) {
        Set<String> names = new HashSet<>();
        definitions.forEach(
                definition -> names.add(definition.getMethodDescriptor().getFullMethodName()));
        return names;
    }
}
