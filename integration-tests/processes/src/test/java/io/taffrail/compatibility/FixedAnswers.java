// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TypeRegistry;
import com.google.rpc.ErrorInfo;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Server of AdminService, GroupService, TransactionService and QueueService that ignores requests
 * and gives the answers of a {@link JsonCase}. A method repeats its answers in turn. A stream ends
 * after each answer, and is refused after the last. Thread-safe.
 */
final class FixedAnswers implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    private static final TextFormat.Parser PARSER =
            TextFormat.Parser.newBuilder()
                    .setTypeRegistry(
                            TypeRegistry.newBuilder().add(ErrorInfo.getDescriptor()).build())
                    .build();

    private final Server server =
            NettyServerBuilder.forAddress(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(service(AdminServiceGrpc.getServiceDescriptor()))
                    .addService(service(GroupServiceGrpc.getServiceDescriptor()))
                    .addService(service(TransactionServiceGrpc.getServiceDescriptor()))
                    .addService(service(QueueServiceGrpc.getServiceDescriptor()))
                    .build();

    private final Map<String, Integer> calls = new HashMap<>();
    private List<String> answers = List.of();

    private FixedAnswers() {}

    static FixedAnswers start() throws IOException {
        FixedAnswers fixed = new FixedAnswers();
        fixed.server.start();
        return fixed;
    }

    HostPort address() {
        return new HostPort(HOST, server.getPort());
    }

    /** Replaces the answers, each {@code METHOD MESSAGE}. */
    synchronized void give(List<String> next) {
        answers = next;
        calls.clear();
    }

    private ServerServiceDefinition service(ServiceDescriptor service) {
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
        service.getMethods().forEach(method -> add(definition, method));
        return definition.build();
    }

    private <Q, A> void add(
            ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
        service.addMethod(
                method,
                ServerCalls.asyncServerStreamingCall((request, out) -> answer(method, out)));
    }

    private synchronized <A> void answer(MethodDescriptor<?, A> method, StreamObserver<A> out) {
        String name = method.getBareMethodName();
        List<String> texts =
                answers.stream().filter(text -> (text + " ").startsWith(name + " ")).toList();
        int turn = calls.merge(name, 1, Integer::sum) - 1;
        if (texts.isEmpty()
                || (turn >= texts.size() && !method.getType().serverSendsOneMessage())) {
            out.onError(
                    Status.FAILED_PRECONDITION
                            .withDescription("no answer to " + name)
                            .asException());
            return;
        }
        out.onNext(parse(method, texts.get(turn % texts.size()).substring(name.length())));
        out.onCompleted();
    }

    private static <A> A parse(MethodDescriptor<?, A> method, String text) {
        PrototypeMarshaller<A> type = (PrototypeMarshaller<A>) method.getResponseMarshaller();
        Message.Builder message = ((Message) type.getMessagePrototype()).newBuilderForType();
        try {
            PARSER.merge(text, message);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException("invalid answer: " + text, e);
        }
        return type.getMessageClass().cast(message.build());
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
