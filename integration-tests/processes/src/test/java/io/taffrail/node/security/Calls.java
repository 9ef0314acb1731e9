// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.transport.SecretFile;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.client.Credentials;
import io.taffrail.model.LogFailure;
import io.taffrail.workload.Deadline;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Calls that the tests of a secured node share. */
final class Calls {
    private Calls() {}

    /** Returns a channel that sends a token as a bare stub does. */
    static Channel bearing(Channel channel, String token) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "Bearer " + token);
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    static AppendResponse append(Channel channel, String topic, int bytes) {
        return LogServiceGrpc.newBlockingStub(channel)
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(topic)
                                .addRecords(
                                        NewRecord.newBuilder()
                                                .setValue(ByteString.copyFrom(new byte[bytes])))
                                .build());
    }

    /** Returns a Fetch stream that the node has opened. */
    static BlockingClientCall<FetchRequest, FetchResponse> fetch(Channel channel, String topic)
            throws Exception {
        var call = LogServiceGrpc.newBlockingV2Stub(channel).fetch();
        call.write(
                FetchRequest.newBuilder()
                        .setOpen(
                                FetchOpen.newBuilder()
                                        .setTopic(topic)
                                        .setMaxResponseBytes(100_000)
                                        .setStart(
                                                StartPosition.newBuilder()
                                                        .setAnchor(Anchor.ANCHOR_EARLIEST)))
                        .build());
        assertThat(call.read().hasOpened()).isTrue();
        return call;
    }

    static LogFailure refusal(ThrowingCallable call) {
        Throwable thrown = catchThrowable(call);
        assertThat(thrown).as("the refusal").isNotNull();
        return StatusTranslator.fromException(thrown).orElseThrow(() -> new AssertionError(thrown));
    }

    static HttpResponse<String> get(SecuredNode node, Credentials credentials, String path)
            throws Exception {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("https://" + node.process().http() + path));
        if (credentials.tokenFile().isPresent()) {
            request.header("Authorization", SecretFile.bearer(credentials.tokenFile().get()));
        }
        return HttpClient.newBuilder()
                .sslContext(SecuredNode.tls(credentials))
                .build()
                .send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Waits for a line of the audit log with these texts, and returns it. */
    static JsonNode audited(SecuredNode node, String... texts) throws Exception {
        Predicate<String> wanted = line -> Stream.of(texts).allMatch(line::contains);
        Deadline.await(
                "the audit log has " + List.of(texts),
                () -> node.auditLines().stream().anyMatch(wanted));
        return new ObjectMapper()
                .readTree(node.auditLines().stream().filter(wanted).findFirst().orElseThrow());
    }
}
