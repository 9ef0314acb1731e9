// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.PartitionResult;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.SettleRequest;
import io.taffrail.api.v1.TakeResponse;
import io.taffrail.api.v1.Task;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests what depends on time, on slow clients and on failures of the API, with a simulated socket
 * and clock.
 */
class Http1ConnectionTest {
    private static final String APPEND =
            "POST /v1/topics/t/records HTTP/1.1\r\nContent-Length: 4\r\n";
    private static final String EVENTS =
            "GET /v1/topics/t/events HTTP/1.1\r\nAccept: text/event-stream\r\n\r\n";
    private static final AppendResponse STORED =
            AppendResponse.newBuilder()
                    .addPartitions(PartitionResult.newBuilder().setRecordCount(1))
                    .build();

    private static final long NOW_MS = 1_800_000_000_000L;

    private final FakeApi api = new FakeApi();
    private final EmbeddedChannel socket = new EmbeddedChannel();
    private final List<ChannelPromise> unread = new ArrayList<>();
    private OptionalLong nowMs = OptionalLong.of(NOW_MS);
    private boolean reads = true;
    private int valueBytes = 20_000;
    private long heldBytes;

    @BeforeEach
    void connect() {
        socket.freezeTime();
        socket.pipeline()
                .addLast(
                        new ChannelOutboundHandlerAdapter() {
                            @Override
                            public void write(
                                    ChannelHandlerContext context,
                                    Object bytes,
                                    ChannelPromise promise) {
                                if (reads) {
                                    var _ = context.write(bytes, promise);
                                } else {
                                    ReferenceCountUtil.release(bytes);
                                    unread.add(promise);
                                }
                            }
                        });
        new HttpGateway(new BrowserGuard(Set.of(), Set.of(), false), () -> nowMs, _ -> {})
                .serveHttp1(
                        socket.pipeline(),
                        new ClientConnection(api, bytes -> heldBytes += bytes, false),
                        Duration.ofMinutes(30));
    }

    @AfterEach
    void holdsNoMemoryInTheEnd() {
        socket.unsafe().close(socket.voidPromise());
        failUnread();
        socket.finishAndReleaseAll();
        assertThat(heldBytes).isZero();
    }

    private void failUnread() {
        List.copyOf(unread).stream()
                .filter(write -> !write.isVoid())
                .forEach(write -> write.tryFailure(new IOException("closed")));
    }

    private void send(String text) {
        socket.writeInbound(Unpooled.copiedBuffer(text, UTF_8));
    }

    private String received() {
        StringBuilder text = new StringBuilder();
        for (ByteBuf bytes = socket.readOutbound(); bytes != null; bytes = socket.readOutbound()) {
            text.append(bytes.toString(UTF_8));
            bytes.release();
        }
        return text.toString();
    }

    private void pass(long seconds) {
        socket.advanceTimeBy(seconds, TimeUnit.SECONDS);
        socket.runPendingTasks();
    }

    @Test
    void aDelayCountsFromTheTimeOfTheCluster() {
        send("POST /v1/topics/t/records?delay=1h HTTP/1.1\r\nContent-Length: 3\r\n\r\njob");
        api.last().listener.onReady();

        AppendRequest append = (AppendRequest) api.last().requests.getFirst();
        assertThat(append.getRecords(0).getHeaders(0).getValue().toStringUtf8())
                .isEqualTo(Long.toString(NOW_MS + 3_600_000));
        api.last().answer(STORED);
    }

    @Test
    void aDelayIsRefusedWhileThatTimeIsUnknown() {
        nowMs = OptionalLong.empty();

        send("POST /v1/topics/t/records?delay=1h HTTP/1.1\r\nContent-Length: 3\r\n\r\njob");

        assertThat(received()).startsWith("HTTP/1.1 503").contains("TIME_UNKNOWN");
        assertThat(api.calls).isEmpty();
    }

    private void failCall(LogError error) {
        StatusRuntimeException failure = StatusTranslator.toException(LogFailure.of(error, "why"));
        api.last().listener.onClose(failure.getStatus(), failure.getTrailers());
    }

    private static GroupPosition at(long offset) {
        return GroupPosition.newBuilder()
                .setTopic("t")
                .setTopicId("01234567-89ab-cdef-0123-456789abcdef")
                .setPosition(Position.newBuilder().setOffset(offset))
                .build();
    }

    private void openEvents() {
        send(EVENTS);
        assign();
    }

    private void assign() {
        api.last()
                .send(
                        ConsumeResponse.newBuilder()
                                .setChanges(AssignmentChanges.newBuilder().addAssigned(at(0)))
                                .build());
    }

    private void deliver(long offset) {
        api.last()
                .send(
                        ConsumeResponse.newBuilder()
                                .setNext(at(offset + 1))
                                .addRecords(
                                        ConsumedRecord.newBuilder()
                                                .setOffset(offset)
                                                .setValue(
                                                        ByteString.copyFromUtf8(
                                                                "x".repeat(valueBytes))))
                                .build());
    }

    @Test
    void aSlowBodyIsRefusedAndNothingIsSent() {
        send(APPEND + "\r\nab");
        api.last().listener.onReady();
        pass(Exchange.BODY_SECONDS - 1);
        send("c");
        assertThat(received()).isEmpty();
        pass(1);

        assertThat(received())
                .startsWith("HTTP/1.1 408")
                .contains("BODY_TOO_SLOW", "\"stored\":\"no\"");
        assertThat(api.last().requests).isEmpty();
        assertThat(api.last().isCancelled).isTrue();
        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void aBrokenChunkStoresNothing() {
        send("POST /v1/topics/t/records HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n");
        api.last().listener.onReady();
        send("zz\r\n");

        assertThat(received()).startsWith("HTTP/1.1 400").contains("INVALID_HTTP");
        assertThat(api.last().requests).isEmpty();
    }

    @Test
    void theNextRequestOfAProxyIsNotTakenForABody() {
        send("GET / HTTP/1.1\r\nSec-WebSocket-Key1: a\r\nSec-WebSocket-Key2: b\r\n\r\n");

        assertThat(received()).contains("connection: close");
    }

    @Test
    void aStrangersJsonIsNotParsed() {
        send("POST /taffrail.v1.AdminService/ListTopics HTTP/1.1\r\nContent-Length: 1\r\n\r\n{");
        assertThat(received()).isEmpty();
        failCall(LogError.BAD_CREDENTIALS);

        assertThat(received()).startsWith("HTTP/1.1 401").contains("www-authenticate: Bearer");
    }

    @Test
    void refusesAHeaderOfNodesOrGateways() {
        send(APPEND + "taffrail-paced: 1\r\n\r\n");

        assertThat(received()).startsWith("HTTP/1.1 400").contains("no header taffrail-paced");
    }

    @Test
    void passesOnOnlyTheListedHeaders() {
        send(
                APPEND
                        + "Authorization: basic YTpi\r\nX-Forwarded-For: 10.0.0.1\r\nX-Other: 1\r\n\r\n");

        assertThat(api.last().headers.keys())
                .containsExactlyInAnyOrder("authorization", "x-forwarded-for");
        assertThat(
                        api.last()
                                .headers
                                .get(
                                        Metadata.Key.of(
                                                "authorization", Metadata.ASCII_STRING_MARSHALLER)))
                .isEqualTo("Bearer a:b");
    }

    @Test
    void aWriteWithAnUnknownOutcomeSaysSoAndIsNotRetried() {
        send(APPEND + "\r\nabcd");
        api.last().listener.onReady();
        failCall(LogError.NOT_LEADER);

        assertThat(received())
                .startsWith("HTTP/1.1 504")
                .contains("retry-after: 1", "\"stored\":\"maybe\"");
        assertThat(api.calls).hasSize(1);
    }

    @Test
    void aPipelinedRequestIsNotServedAndTheConnectionEnds() {
        send(APPEND + "\r\nabcd" + APPEND + "\r\nefgh");
        api.last().listener.onReady();
        api.last().answer(STORED);

        assertThat(received()).containsOnlyOnce("HTTP/1.1 200").contains("connection: close");
        assertThat(api.calls).hasSize(1);
        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void aStopLetsThePresentRequestFinish() {
        send(APPEND + "\r\nabcd");
        api.last().listener.onReady();
        var _ = socket.pipeline().close();
        api.last().answer(STORED);

        assertThat(received()).startsWith("HTTP/1.1 200");
        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void anIdleConnectionEndsButNotOneThatWaits() {
        send("POST /v1/queues/q/take HTTP/1.1\r\n\r\n");
        pass(2 * Http1Connection.IDLE_SECONDS);
        api.last().answer(TakeResponse.getDefaultInstance());
        assertThat(received()).startsWith("HTTP/1.1 200").contains("keep-alive");
        pass(Http1Connection.IDLE_SECONDS);

        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void tasksThatCannotBeWrittenAreReleased() {
        reads = false;
        send("POST /v1/queues/q/take HTTP/1.1\r\n\r\n");
        api.last()
                .answer(TakeResponse.newBuilder().addTasks(Task.newBuilder().setId("one")).build());
        failUnread();

        assertThat(api.last().requests)
                .containsExactly(
                        SettleRequest.newBuilder().setQueue("q").addRelease("one").build());
    }

    @Test
    void aStreamGrantsCreditOnlyForWhatTheSocketHasTaken() {
        openEvents();
        reads = false;
        deliver(0);
        deliver(1);
        deliver(2);
        assertThat(consumed()).isEmpty();
        received();

        reads = true;
        unread.forEach(ChannelPromise::trySuccess);

        assertThat(consumed()).containsExactly(1L, 3L);
        assertThat(received())
                .containsOnlyOnce("data: ")
                .contains("\"offset\":\"1\"", "\"offset\":\"2\"");
    }

    @Test
    void smallEventsAreCreditedOnceTheStreamIsQuiet() {
        valueBytes = 1;
        openEvents();
        deliver(0);
        deliver(1);
        assertThat(consumed()).isEmpty();
        api.last().send(ConsumeResponse.getDefaultInstance());

        assertThat(consumed()).containsExactly(2L);
    }

    private List<Long> consumed() {
        return api.last().requests.stream()
                .flatMap(request -> ((ConsumeRequest) request).getConsumedList().stream())
                .map(each -> each.getPosition().getOffset())
                .sorted()
                .toList();
    }

    @Test
    void aStreamThatIsNotReadEnds() {
        openEvents();
        reads = false;
        deliver(0);
        pass(Exchange.WRITE_SECONDS);

        assertThat(socket.isOpen()).isFalse();
        assertThat(((ConsumeRequest) api.last().requests.getLast()).getLeave()).isTrue();
    }

    @Test
    void anIdleStreamGetsComments() {
        openEvents();
        received();
        pass(EventsRoute.COMMENT_MS / 1000);

        assertThat(received()).isEqualTo("2\r\n:\n\r\n");
    }

    @Test
    void aTransientErrorKeepsABrowserReconnectingWithItsId() {
        openEvents();
        String id = received().replaceFirst("(?s).*\nid: (\\S+)\n.*", "$1");
        failCall(LogError.SHUTTING_DOWN);

        assertThat(received())
                .contains("event: error\ndata: {", "}\nid: " + id + "\n\n")
                .endsWith("0\r\n\r\n");
    }

    @Test
    void aTransientErrorBeforeTheFirstEventHasTheStatus200() {
        send(EVENTS);
        failCall(LogError.LEADER_UNKNOWN);

        assertThat(received())
                .startsWith("HTTP/1.1 200")
                .contains("text/event-stream", "LEADER_UNKNOWN");
    }

    @Test
    void aClientThatDoesNotReconnectGetsNoProperEnd() {
        send("GET /v1/topics/t/events HTTP/1.1\r\nAccept: */*\r\n\r\n");
        assign();
        failCall(LogError.RECONNECT);

        assertThat(received()).contains("event: error").doesNotEndWith("0\r\n\r\n");
        assertThat(socket.isOpen()).isFalse();
    }

    @Test
    void aPageIsNotCaughtUpWhileRecordsWaitBehindATransaction() {
        send("GET /v1/topics/t/records HTTP/1.1\r\n\r\n");
        api.last()
                .send(
                        ConsumeResponse.newBuilder()
                                .setChanges(
                                        AssignmentChanges.newBuilder()
                                                .addAssigned(at(3))
                                                .addEnds(at(5)))
                                .build());
        api.last()
                .answer(
                        ListOffsetsResponse.newBuilder()
                                .addResults(
                                        OffsetResult.newBuilder().setPosition(at(3).getPosition()))
                                .build());

        assertThat(received()).contains("\"records\":[]", "\"caughtUp\":false");
    }

    @Test
    void aStreamThatFallsBehindRetentionEndsAtItsLastId() {
        openEvents();
        String id = received().replaceFirst("(?s).*\nid: (\\S+)\n.*", "$1");
        api.last().send(ConsumeResponse.newBuilder().setNext(at(9)).setExpectedOffset(0).build());

        assertThat(received())
                .contains("id: " + id, "OFFSET_OUT_OF_RANGE", "from offset 0 to 8", "skip_deleted");
    }
}
