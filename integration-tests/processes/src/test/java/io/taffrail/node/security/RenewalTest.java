// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeCallerRequest;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.security.CertificateMapping;
import io.taffrail.broker.security.NodeSecurity;
import io.taffrail.broker.security.SecurityConfig;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests which changes of its TLS files a node takes up. */
class RenewalTest {
    private static final String HOST = "a.shop.example";

    @TempDir private Path folder;
    private final SimulatedClock clock = new SimulatedClock(System.currentTimeMillis());
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(NodeSecurity.class);
    private final List<Runnable> periodic = new ArrayList<>();
    private Issued authority;
    private NodeSecurity security;

    @BeforeEach
    void writeFiles() throws Exception {
        authority = Issued.named("ca").authority().selfSigned();
        authority.write(folder.resolve("ca.pem"));
        Issued.named("node")
                .hosts(HOST, "10.0.0.1")
                .by(authority)
                .write(folder.resolve("node.pem"));
        log.start();
        logger.addAppender(log);
    }

    private void start(String host, Optional<Path> api) throws IOException {
        Path own = folder.resolve("node.pem");
        SecurityConfig config =
                new SecurityConfig(
                        own,
                        own,
                        api.map(file -> new SecurityConfig.ApiCertificate(file, file)),
                        folder.resolve("ca.pem"),
                        SecurityConfig.Mode.ENFORCE,
                        CertificateMapping.parse("cn"),
                        List.of(NamePattern.parse("cert:node")),
                        List.of(),
                        Optional.empty(),
                        false,
                        Optional.empty());
        security =
                new NodeSecurity(
                        config,
                        TrustedProxies.NONE,
                        host,
                        List.of(),
                        () -> MetadataImage.EMPTY,
                        Optional::empty,
                        false,
                        clock,
                        new SimpleMeterRegistry(),
                        MemoryPlan.ofThisProcess());
        ScheduledExecutorService byHand =
                new ScheduledThreadPoolExecutor(0) {
                    @Override
                    public ScheduledFuture<?> scheduleWithFixedDelay(
                            Runnable task, long first, long delay, TimeUnit unit) {
                        periodic.add(task);
                        return null;
                    }
                };
        security.start(byHand);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(log);
        security.close();
    }

    private boolean takesUp(String file, Issued renewed) throws IOException {
        Object before = security.api().tls(false);
        log.list.clear();
        renewed.write(folder.resolve(file));
        periodic.forEach(Runnable::run);
        return !security.api().tls(false).equals(before);
    }

    private void assertRefused(String file, Issued renewed, String cause) throws IOException {
        assertThat(takesUp(file, renewed)).isFalse();
        assertThat(log.list.toString()).contains("WARN", file, cause);
    }

    private static Issued.Draft node() throws IOException {
        return Issued.named("node").hosts(HOST);
    }

    @Test
    void refusesAKeyThatClientsCannotUseAlsoAtTheStart() throws Exception {
        start(HOST, Optional.empty());
        assertThat(takesUp("node.pem", node().curve("secp384r1").by(authority))).isTrue();

        assertRefused("node.pem", node().curve("secp521r1").by(authority), "P-521");

        assumeTrue(OpenSsl.isAvailable(), "the JDK alone can use that key");
        assertThatThrownBy(() -> start(HOST, Optional.empty())).hasMessageContaining("P-521");
    }

    @Test
    void needsTheAdvertisedHostAndWarnsAboutOthers() throws Exception {
        start(HOST, Optional.empty());

        assertRefused(
                "node.pem",
                Issued.named("node").hosts("*.example", "10.0.0.1").by(authority),
                HOST);

        assertThat(takesUp("node.pem", Issued.named("node").hosts("*.Shop.example").by(authority)))
                .isTrue();
        assertThat(log.list.toString()).contains("no longer names the hosts [10.0.0.1]");
    }

    @Test
    void needsOneOfTheEarlierHostsUntilTheEarlierCertificateExpires() throws Exception {
        start("never.named.example", Optional.empty());
        assertThat(takesUp("node.pem", node().by(authority))).isTrue();
        Issued other = Issued.named("node").hosts("other.example").by(authority);

        assertRefused("node.pem", other, HOST);

        clock.advance(Duration.ofDays(2));
        assertThat(takesUp("node.pem", other)).isTrue();
    }

    @Test
    void changesItsCaOnlyByWayOfTrustingBoth() throws Exception {
        start(HOST, Optional.empty());
        Issued next = Issued.named("next").authority().selfSigned();
        next.write(folder.resolve("ca.pem"));

        assertRefused("node.pem", node().by(next), "in one step");

        next.writeWithChain(folder.resolve("ca.pem"), authority, next);
        assertThat(takesUp("node.pem", node().by(next))).isTrue();
        assertThat(takesUp("ca.pem", next)).isTrue();
    }

    @Test
    void checksTheCertificateForClientsToo() throws Exception {
        Issued middle = Issued.named("middle").authority().by(authority);
        Issued first = node().onlyForServers().by(middle);
        start(HOST, Optional.of(first.writeWithChain(folder.resolve("api.pem"), first, middle)));

        assertRefused("api.pem", first, "intermediate CA may be missing");
        assertRefused(
                "api.pem",
                node().until(Instant.now().minusSeconds(5)).by(authority),
                "not valid now");
        assertRefused("api.pem", node().curve("secp521r1").by(authority), "P-521");
    }

    @Test
    void ownConnectionsToANodeEndWithItsCa() throws Exception {
        Issued former = Issued.named("former").authority().selfSigned();
        Issued middle = Issued.named("middle").authority().by(former);
        Issued peer = Issued.named("node").by(middle);
        Path file = peer.writeWithChain(folder.resolve("peer.pem"), peer, middle);
        Path ca = folder.resolve("ca.pem");
        Issued spare = Issued.named("spare").authority().selfSigned();
        authority.writeWithChain(ca, authority, former, spare);
        start(HOST, Optional.empty());
        Server other =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .sslContext(
                                TlsContexts.server(
                                        TlsIdentity.read(file, file),
                                        TlsContexts.trust(Optional.of(ca))))
                        .build()
                        .start();
        HostPort address = new HostPort("127.0.0.1", other.getPort());
        ManagedChannel api = security.peers().orElseThrow().open(address);
        ManagedChannel raft =
                new NettyChannelFactory(asRatisUsesIt(security.raft()), (channel, session) -> {})
                        .open(address);
        try {
            authority.writeWithChain(ca, authority, former);
            for (ManagedChannel each : List.of(api, raft)) {
                assertThat(call(each)).isEqualTo(Status.Code.UNIMPLEMENTED);
            }
            periodic.forEach(Runnable::run);
            for (ManagedChannel each : List.of(api, raft)) {
                assertThat(each.getState(false)).isEqualTo(ConnectivityState.READY);
                assertThat(call(each)).isEqualTo(Status.Code.UNIMPLEMENTED);
            }

            authority.write(ca);
            periodic.forEach(Runnable::run);

            Deadline.await("it closes", () -> api.getState(false) != ConnectivityState.READY);
            assertThat(call(raft))
                    .isNotIn(Status.Code.UNIMPLEMENTED, Status.Code.DEADLINE_EXCEEDED);
            Deadline.await("it closes", () -> raft.getState(false) != ConnectivityState.READY);
        } finally {
            api.shutdownNow();
            raft.shutdownNow();
            other.shutdownNow();
        }
    }

    private static SslContext asRatisUsesIt(SSLContext context) {
        return new JdkSslContext(
                context,
                true,
                null,
                IdentityCipherSuiteFilter.INSTANCE,
                new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        "h2"),
                ClientAuth.NONE,
                null,
                false);
    }

    /** Returns UNIMPLEMENTED if the server, which has no services, has answered. */
    private static Status.Code call(ManagedChannel channel) {
        return Status.fromThrowable(
                        catchThrowable(() ->
                                AdminServiceGrpc.newBlockingStub(channel)
                                        .withDeadlineAfter(30, TimeUnit.SECONDS)
                                        .describeCaller(
                                                DescribeCallerRequest.getDefaultInstance())))
                .getCode();
    }
}
