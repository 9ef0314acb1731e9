// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.cli.node.DevCertificateAuthority;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.Consumer;
import io.taffrail.client.Credentials;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.node.errors.Provokes;
import io.taffrail.workload.Deadline;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of certificates and tokens on the three ports. */
public abstract class IdentityTests {
    private final SecuredNode node;
    private final HostPort raft;

    IdentityTests(SecuredNode node, HostPort raft) {
        this.node = node;
        this.raft = raft;
    }

    private static Object shownAt(HostPort address, Credentials credentials) throws IOException {
        try (RudeConnection connection =
                RudeConnection.open(
                        SecuredNode.tls(credentials),
                        address.port(),
                        InetAddress.getLoopbackAddress())) {
            return connection.certificate();
        }
    }

    @Test
    void raftAcceptsOnlyNodes() throws Exception {
        assertThat(shownAt(raft, node.own())).isNotNull();

        assertThatThrownBy(() -> shownAt(raft, node.administrator()))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> shownAt(raft, node.anonymous())).isInstanceOf(IOException.class);
        try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), raft.port())) {
            plain.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
            Calls.audited(node, "Raft handshake", "not TLS");
        }
        Calls.audited(node, "Raft handshake", "cert:admin is not in security.nodes");
    }

    @Test
    void theSameNameFromAnotherCaOrInATokenIsSomeoneElse(@TempDir Path folder) throws Exception {
        Credentials forged =
                DevCertificateAuthority.create(folder)
                        .issueClient("admin")
                        .withCa(node.own().tlsCa().orElseThrow());

        assertThatThrownBy(() -> Calls.append(node.channel(forged), "any", 1))
                .hasMessageMatching("(?s)(UNAUTHENTICATED|UNAVAILABLE).*");
        for (String name : List.of("admin", "cert:admin", "cert:node")) {
            assertThat(
                            Calls.refusal(() ->
                                            Calls.append(node.channel(node.token(name)), "any", 1))
                                    .error())
                    .isEqualTo(LogError.ACCESS_DENIED);
        }
    }

    @Test
    void aDroppedCaEndsItsConnectionsAndNoOthers(@TempDir Path folder) throws Exception {
        DevCertificateAuthority former = DevCertificateAuthority.create(folder);
        Path ca = node.own().tlsCa().orElseThrow();
        SSLContext administrator = SecuredNode.tls(former.issueClient("admin").withCa(ca));
        SSLContext peer = SecuredNode.tls(former.issueNode("node").withCa(ca));
        InetAddress here = InetAddress.getLoopbackAddress();
        int api = node.process().api().port();
        Runnable drop = node.trust(folder.resolve("ca.pem"));
        try (RudeConnection ofClient = RudeConnection.open(administrator, api, here);
                RudeConnection ofPeer = RudeConnection.open(peer, api, here);
                RudeConnection ofRaft = RudeConnection.open(peer, raft.port(), here);
                Socket ofMetrics = connectToHttp(administrator);
                Socket kept = connectToHttp(SecuredNode.tls(node.administrator()))) {
            assertThat(askForMetrics(ofMetrics)).contains(" 200 ");
            assertThat(askForMetrics(kept)).contains(" 200 ");
            ManagedChannel other = node.channel(node.administrator());
            Deadline.await("it connects", () -> other.getState(true) == ConnectivityState.READY);
            AtomicBoolean hasChanged = new AtomicBoolean();
            other.notifyWhenStateChanged(ConnectivityState.READY, () -> hasChanged.set(true));

            drop.run();

            for (RudeConnection each : List.of(ofClient, ofPeer, ofRaft)) {
                assertThatThrownBy(each::awaitEnd)
                        .isInstanceOf(IOException.class)
                        .isNotInstanceOf(SocketTimeoutException.class);
            }
            Deadline.await(
                    "the HTTP port stops answering", () -> askForMetrics(ofMetrics).isEmpty());
            assertThat(askForMetrics(kept)).contains(" 200 ");
            assertThat(hasChanged).isFalse();
        }
    }

    private Socket connectToHttp(SSLContext tls) throws IOException {
        Socket socket =
                tls.getSocketFactory()
                        .createSocket(
                                InetAddress.getLoopbackAddress(), node.process().http().port());
        socket.setSoTimeout(20_000);
        return socket;
    }

    /** Returns the first line of the answer, or an empty text if the connection has ended. */
    private static String askForMetrics(Socket socket) throws IOException {
        try {
            socket.getOutputStream()
                    .write("GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(UTF_8));
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            String line = in.readLine();
            while (line != null && !line.startsWith("HTTP/1.1")) {
                line = in.readLine(); // the rest of an earlier answer
            }
            return line == null ? "" : line;
        } catch (SocketException | SSLException e) {
            return "";
        }
    }

    @Test
    void clientRefusesANodeFromAnotherCa(@TempDir Path folder) throws Exception {
        ClientSettings settings =
                ClientSettings.of(node.process().api().toString())
                        .withCredentials(DevCertificateAuthority.create(folder).issueClient("any"))
                        .withConnectTimeout(Duration.ofMillis(1));
        try (TaffrailClient client = TaffrailClient.connect(settings)) {
            assertThatThrownBy(() -> client.admin().describeCluster().join())
                    .hasMessageContaining("the TLS handshake with");
        }
        Calls.audited(node, "API handshake");
    }

    @Test
    void theAuditLineNamesARefusedCertificate(@TempDir Path folder) throws Exception {
        // A client of the JDK shows only a certificate whose issuer has a name that the node
        // accepts.
        String issuer =
                TlsContexts.trust(node.own().tlsCa())
                        .getAcceptedIssuers()[0]
                        .getSubjectX500Principal()
                        .getName();
        Path file =
                Issued.named("stranger")
                        .by(Issued.named(issuer.substring("CN=".length())).authority().selfSigned())
                        .write(folder.resolve("both.pem"));
        SSLContext tls = SecuredNode.tls(node.anonymous().withCertificate(file, file));

        assertThatThrownBy(() ->
                        RudeConnection.open(
                                        tls,
                                        node.process().api().port(),
                                        InetAddress.getLoopbackAddress())
                                .close())
                .isInstanceOf(IOException.class);

        assertThat(Calls.audited(node, "API handshake", "CN=stranger").get("principal").asText())
                .isEqualTo("anonymous");
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void speaksBothVersions(String version) throws IOException {
        for (HostPort address : List.of(node.process().api(), raft, node.process().http())) {
            try (SSLSocket socket =
                    (SSLSocket)
                            SecuredNode.tls(node.own())
                                    .getSocketFactory()
                                    .createSocket(address.host(), address.port())) {
                socket.setEnabledProtocols(new String[] {version});
                assertThat(socket.getSession().getProtocol()).isEqualTo(version);
            }
        }
    }

    @Test
    void allPortsTakeUpANewCertificateButNotABrokenOne() throws Exception {
        Object before = shownAt(raft, node.own());
        Files.writeString(node.own().tlsKey().orElseThrow(), "half written");
        Deadline.await(
                "the node warns",
                () -> node.process().log().contains("keeping the earlier TLS files"));
        Deadline.await(
                "the metric shows it",
                () ->
                        Calls.get(node, node.administrator(), "/metrics")
                                .body()
                                .contains("taffrail_security_reload_failing{source=\"tls\"} 1"));
        assertThat(shownAt(node.process().api(), node.anonymous())).isEqualTo(before);

        node.authority().issueNode("node");

        Deadline.await(
                "Raft has another certificate", () -> !shownAt(raft, node.own()).equals(before));
        assertThat(shownAt(node.process().api(), node.anonymous())).isNotEqualTo(before);
        assertThat(
                        Calls.get(node, node.anonymous(), "/healthz")
                                .sslSession()
                                .orElseThrow()
                                .getPeerCertificates()[0])
                .isNotEqualTo(before);
    }

    @Test
    @Provokes(LogError.BAD_CREDENTIALS)
    void expiryEndsOpenStreamsAndARenewedTokenFileContinuesThem() throws Exception {
        node.createTopics("expiring");
        node.allow("token:brief-* read topic:expiring");
        Instant expiry = Instant.ofEpochSecond(Instant.now().getEpochSecond() + 4);
        ManagedChannel lapsing = node.channel(node.token("brief-lapsing", expiry));
        var stream = Calls.fetch(lapsing, "expiring");
        Consumer renewed = node.client(node.token("brief-renewed", expiry)).newConsumer();
        renewed.assign(PartitionRef.of("expiring", 0), StartFrom.earliest());
        Deadline.await(
                "the consumer reads",
                () -> renewed.highWatermark(PartitionRef.of("expiring", 0)).isPresent());
        node.token("brief-renewed");

        assertThat(Calls.refusal(stream::read).message()).contains("has expired");
        assertThat(Instant.now()).isBetween(expiry, expiry.plusSeconds(1));
        LogFailure late = Calls.refusal(() -> Calls.fetch(lapsing, "expiring"));
        assertThat(late.error()).isEqualTo(LogError.BAD_CREDENTIALS);
        assertThat(late.metadata()).containsEntry("token_expired_at", expiry.toString());
        Calls.append(node.channel(node.administrator()), "expiring", 1);
        assertThat(renewed.poll(Duration.ofSeconds(30))).hasSize(1);
    }

    @Test
    void healthIsOpenAndMetricsNeedAPermission() throws Exception {
        node.allow("token:prometheus describe cluster");

        Deadline.await(
                "the node is ready",
                () -> Calls.get(node, node.anonymous(), "/readyz").statusCode() == 200);
        assertThat(Calls.get(node, node.anonymous(), "/metrics").statusCode()).isEqualTo(401);
        assertThat(Calls.get(node, node.token("curious"), "/metrics").statusCode()).isEqualTo(403);
        assertThat(Calls.get(node, node.token("prometheus"), "/metrics").body())
                .contains(
                        "taffrail_tls_certificate_expiry_seconds",
                        "taffrail_security_refusals_total",
                        "taffrail_audit_lost_total 0",
                        "taffrail_security_plaintext_connections 0");
    }
}
