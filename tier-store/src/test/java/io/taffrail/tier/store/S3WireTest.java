// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;

/** Tests of the bytes between a broker and a store or its proxy, both on loopback. */
@Timeout(60)
final class S3WireTest {
    private WireServer server;
    private ObjectStore store;

    private void open(String scheme, S3Options options, Map<String, String> variables) {
        URI endpoint = URI.create(scheme + "://localhost:" + server.port());
        store =
                new S3Store(
                        new StoreSettings(
                                "s3://logs",
                                Optional.of(endpoint),
                                Optional.of("north"),
                                Optional.empty(),
                                options),
                        () -> () -> AwsBasicCredentials.create("id", "secret"),
                        new HttpProxyChooser(variables),
                        Duration.ofSeconds(30));
    }

    private void open(WireServer started) {
        server = started;
        open("http", S3Options.DEFAULT, Map.of());
    }

    @AfterEach
    void stop() throws IOException {
        store.close();
        server.close();
    }

    @Test
    void aRefusedLargePutKeepsTheWholeReason() throws IOException {
        String reason =
                "User "
                        + "a".repeat(400)
                        + " may not perform kms:GenerateDataKey because no policy allows it";
        open(
                WireServer.answering(
                        "403 Forbidden",
                        "<Error><Code>AccessDenied</Code><Message>"
                                + reason
                                + "</Message></Error>"));

        assertThatThrownBy(() -> store.put("a", ObjectContent.of(new byte[1 << 20])))
                .hasMessageContainingAll(reason, "Allow kms:GenerateDataKey and kms:Decrypt");
        assertThat(server.heads()).singleElement().asString().contains("Expect: 100-continue");
    }

    @Test
    void aRefusalDuringTheBodyKeepsItsReason() throws IOException {
        open(WireServer.breakingOff("HTTP/1.1 413 Large\r\nContent-Length: 5\r\n\r\nquota"));

        assertThatThrownBy(() -> store.put("a", ObjectContent.of(new byte[16 << 20])))
                .hasMessageContaining("HTTP 413 Large: quota");
    }

    @Test
    void theDebugLogOfHttpClientHasNoCredentialsOrRecords() throws IOException {
        server = WireServer.answering("200 OK", "payroll");
        open("http", S3Options.DEFAULT, Map.of("HTTP_PROXY", "http://u:p@" + server.address()));
        Logger logger = (Logger) LoggerFactory.getLogger("org.apache.hc");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.TRACE);
        try {
            store.put("a", ObjectContent.of(store.getWhole("a", 9).array()));
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }

        assertThat(server.heads().get(0)).contains("Basic dTpw", "Signature=");
        assertThat(log.list).isNotEmpty();
        assertThat(log.list.toString()).doesNotContain("dTpw", "Signature=", "payroll");
    }

    @Test
    void redirectsCookiesAndEncodingsAreIgnored() throws IOException {
        open(
                WireServer.answering(
                        "307 Moved\r\nLocation: /b\r\nSet-Cookie: a=b\r\nContent-Encoding: gzip",
                        "plain"));

        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> store.getWhole("a", 9))
                    .hasMessageContaining("HTTP 307 Moved: plain");
        }
        assertThat(server.heads()).hasSize(2);
        assertThat(server.heads().get(1)).doesNotContain("Cookie", "Accept-Encoding", "Upgrade");
    }

    @Test
    void aRequestOnANewConnectionIsNotRepeated() throws IOException {
        open(WireServer.answering(""));

        assertThatThrownBy(() -> store.delete("a")).hasMessageContaining("no complete answer");
        assertThat(server.heads()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"long line ", "\r\nMany: headers"})
    void anOversizedHeadIsAFailure(String part) throws IOException {
        open(WireServer.answering("200 OK" + part.repeat(2_000), ""));

        assertThatThrownBy(() -> store.delete("a")).hasMessageContaining("exceeded");
    }

    @Test
    void unreadBodiesDoNotUseUpThePool() throws IOException {
        open(WireServer.answering("200 OK", "abc"));

        for (int i = 0; i <= StoreRequestThreads.MAX_THREADS; i++) {
            assertThat(store.get("a", 0, 1).array()).asString(UTF_8).isEqualTo("a");
        }
    }

    @Test
    void aSuccessBeforeTheBodyIsAFailure() throws IOException {
        open(WireServer.answering("200 OK", ""));

        assertThatThrownBy(() -> store.put("a", ObjectContent.of(new byte[1 << 20])))
                .hasMessageContaining("before it has the object");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void aRefusalOfAProxyKeepsItsWords(String scheme) throws IOException {
        server =
                WireServer.answering(
                        "407 Who", "<html><style>p {}</style><p>Ask the\nnetwork team</html>");
        open(
                scheme,
                S3Options.DEFAULT,
                Map.of(scheme + "_proxy", "http://u:hunter2@" + server.address()));

        assertThatThrownBy(() -> store.delete("a"))
                .hasMessageContainingAll("HTTP 407 Who: Ask the network team", "_PROXY")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void aPutHasTheVirtualHostAndTheSignedHeaders() throws IOException {
        server = WireServer.answering("200 OK", "");
        open(
                "http",
                new S3Options(
                        S3Options.Addressing.VIRTUAL,
                        Optional.of("aws:kms"),
                        Optional.of("alias/logs"),
                        Optional.of("STANDARD_IA")),
                Map.of("HTTP_PROXY", server.address()));

        store.put("a.data", ObjectContent.of(new byte[1]));
        store.put("a.manifest", ObjectContent.of(new byte[1]));
        store.put("backups/c/data/a.data", ObjectContent.of(new byte[1]));

        assertThat(server.heads().get(0))
                .startsWith("PUT http://logs.localhost:" + server.port() + "/a.data ")
                .contains(
                        "x-amz-server-side-encryption: aws:kms",
                        "aws-kms-key-id: alias/logs",
                        "x-amz-storage-class: STANDARD_IA",
                        ";x-amz-storage-class");
        assertThat(server.heads().get(1)).contains("aws:kms").doesNotContain("storage-class");
        assertThat(server.heads().get(2)).contains("aws:kms").doesNotContain("storage-class");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Content-Length: 3\r\n\r\nabc",
                "transfer-encoding: Chunked\r\n\r\n1;x\r\na\r\n02\r\nbc\r\n0\r\nX: y\r\n\r\n"
            })
    void aConnectionThatTheServerHasClosedIsReplaced(String rest) throws IOException {
        open(
                WireServer.answering(
                        "HTTP/1.1 103 Hint\r\n\r\nHTTP/1.1 200 OK\r\nETag: 1\r\n" + rest));

        for (int i = 0; i < 2; i++) {
            assertThat(store.getWhole("a", 9).array()).asString(UTF_8).isEqualTo("abc");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\r\nabc",
                "Content-Length: -1\r\n\r\n",
                "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab",
                "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n",
                "Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n"
            })
    void anAnswerWithAnUnclearEndIsAnOutage(String rest) throws IOException {
        open(WireServer.answering("HTTP/1.1 200 OK\r\nETag: 1\r\n" + rest));

        assertThatThrownBy(() -> store.getWhole("a", 9))
                .isInstanceOfSatisfying(
                        StoreException.class,
                        e -> assertThat(e.kind()).isEqualTo(StoreException.Kind.UNAVAILABLE));
    }
}
