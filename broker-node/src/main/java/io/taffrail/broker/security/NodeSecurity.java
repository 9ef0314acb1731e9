// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.sun.net.httpserver.HttpsExchange;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.handler.ssl.OpenSsl;
import io.taffrail.api.HealthKind;
import io.taffrail.api.transport.CurrentSslContext;
import io.taffrail.api.transport.ReloadableFileValue;
import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.api.transport.TrustedProxies;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.transport.http.HttpSecurity;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.broker.transport.server.ApiSecurity;
import io.taffrail.model.Clock;
import io.taffrail.model.Futures;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles a node's TLS, authentication, authorization, quotas and audit log. It also reloads
 * changed certificates, and regularly checks that open calls are still allowed. Thread-safe.
 */
public final class NodeSecurity implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSecurity.class);
    private static final long REVIEW_MS = 250;
    private static final long RELOAD_MS = 1_000;

    private static final String ADD_A_HOST =
            "docs/install/security.md#renew-certificates-or-add-a-host";

    private final SecurityConfig config;
    private final String host;
    private final List<String> kafkaHosts;
    private final Clock clock;
    private final ReloadableFileValue<NodeTls> tls;
    private final TimedFileReader tlsFiles =
            new TimedFileReader("the TLS files", TimedFileReader.PATIENCE);
    private final Authenticator authenticator;
    private final ClientCertificates certificates;
    private final CertifiedConnections certified;
    private final PrincipalAccounts accounts;
    private final AuditLog audit;
    private final SecurityInterceptor gate;
    private final ExpiringCertificates expiring;
    private volatile String reloadProblem = "";
    private String loggedExpiry = ""; // for the thread that reloads

    /**
     * Reads the configured files.
     *
     * @param host host that this node advertises to clients
     * @param kafkaHosts hosts that it advertises to Kafka's clients with TLS
     * @param metadata returns this node's current metadata, once it serves calls
     * @param clusterId returns the id of the cluster, once this node has joined it
     * @throws IOException if a file cannot be used; the message is for the operator
     */
    public NodeSecurity(
            SecurityConfig config,
            TrustedProxies proxies,
            String host,
            List<String> kafkaHosts,
            Supplier<MetadataImage> metadata,
            Supplier<Optional<String>> clusterId,
            boolean takesBackups,
            Clock clock,
            MeterRegistry registry,
            MemoryPlan memory)
            throws IOException {
        this.config = config;
        this.host = host;
        this.kafkaHosts = kafkaHosts;
        this.clock = clock;
        tls = ReloadableFileValue.load(config.tlsFiles(), () -> NodeTls.load(config));
        certificates = new ClientCertificates(config, () -> tls.get().authorities(), clock);
        certified = new CertifiedConnections(authorities());
        AwaitedRestore restore = new AwaitedRestore(takesBackups);
        PasswordVerifier passwords =
                new PasswordVerifier(
                        metadata, clusterId, restore, clock, memory.securityCacheBytes());
        authenticator =
                new Authenticator(
                        config,
                        certificates,
                        passwords,
                        () -> metadata.get().access(),
                        clock,
                        memory);
        accounts =
                new PrincipalAccounts(
                        config, metadata, restore, clock, registry, memory.securityCacheBytes());
        audit = new AuditLog(config.auditFile(), clock, registry, memory.auditBacklogBytes());
        audit.check();
        expiring = new ExpiringCertificates(clock);
        gate =
                new SecurityInterceptor(
                        tls,
                        authenticator,
                        accounts,
                        new ConnectionThrottle(
                                clock, registry, memory.securityCacheBytes(), proxies),
                        audit,
                        expiring,
                        certified,
                        passwords);
        Gauge.builder("taffrail.tls.client.certificates.expiring", expiring::count)
                .description("Subjects of clients whose certificates expire soon")
                .register(registry);
        Gauge.builder("taffrail.tls.uncertified.hosts", () -> uncertified(kafkaHosts).size())
                .description(
                        "Hosts that the node advertises to Kafka's clients, and its certificate lacks")
                .register(registry);
        watchReload(registry, "tls", () -> !reloadProblem.isEmpty());
        watchReload(registry, "jwt.keys", authenticator::cannotFetchKeys);
        Gauge.builder("taffrail.tls.certificate.expiry", () -> tls.get().expiry().getEpochSecond())
                .baseUnit("seconds")
                .description("Unix time at which the certificate in use expires")
                .register(registry);
    }

    private List<X509Certificate> authorities() {
        return List.of(tls.get().authorities().getAcceptedIssuers());
    }

    private List<String> uncertified(List<String> hosts) {
        CertifiedHosts named = CertifiedHosts.of(shown().chain()[0]);
        return hosts.stream().filter(each -> !named.include(each)).distinct().toList();
    }

    private static void watchReload(
            MeterRegistry registry, String source, BooleanSupplier failing) {
        Gauge.builder("taffrail.security.reload.failing", () -> failing.getAsBoolean() ? 1 : 0)
                .tag("source", source)
                .description(
                        "1 while the node cannot load its changed TLS files or the issuer's keys")
                .register(registry);
    }

    /**
     * Starts to watch the files, which ends with the executor.
     *
     * @param files for tasks that read files
     */
    public void start(ScheduledExecutorService files) {
        LOG.info(
                "TLS is on, with {}; the certificate expires at {}",
                OpenSsl.isAvailable() ? OpenSsl.versionString() : "the JDK",
                tls.get().expiry());
        tls.get().keyWarning().ifPresent(LOG::warn);
        for (String lacking :
                uncertified(Stream.concat(Stream.of(host), kafkaHosts.stream()).toList())) {
            LOG.warn(
                    "{} does not name the advertised host {}, so clients cannot connect through it: see {}",
                    shown().file(),
                    lacking,
                    ADD_A_HOST);
        }
        if (config.acceptsPlaintext()) {
            LOG.warn("callers without TLS may still do everything, until security.mode is enforce");
        }
        var _ =
                files.scheduleWithFixedDelay(
                        this::reload, RELOAD_MS, RELOAD_MS, TimeUnit.MILLISECONDS);
    }

    /**
     * Starts the regular checks of calls and users, once the metadata can be read. They do not
     * block.
     */
    public void startReviews(ScheduledExecutorService timer) {
        var _ =
                timer.scheduleWithFixedDelay(
                        this::review, REVIEW_MS, REVIEW_MS, TimeUnit.MILLISECONDS);
    }

    private void review() {
        gate.review(clock.wallMs());
        accounts.cleanMetrics();
        authenticator.review();
    }

    private void reload() {
        try {
            if (tlsFiles.read(() -> tls.refresh(this::checkRenewal))) {
                LOG.info(
                        "new connections use the changed TLS files; the certificate expires at {}",
                        tls.get().expiry());
            }
            reloadProblem = "";
        } catch (IOException | RuntimeException e) { // an exception would end the reloading
            if (!reloadProblem.equals(e.getMessage())) {
                LOG.warn("keeping the earlier TLS files: {}", e.getMessage());
            }
            reloadProblem = String.valueOf(e.getMessage());
        }
        certified.review(authorities());
        Optional<String> expiry = expiryNotice().filter(text -> !text.equals(loggedExpiry));
        expiry.ifPresent(text -> {
            LOG.warn("{}. To renew it, see {}", text, ADD_A_HOST);
            loggedExpiry = text;
        });
    }

    private void checkRenewal(NodeTls inUse, NodeTls next) throws IOException {
        CertificateRenewalCheck renewal = new CertificateRenewalCheck(inUse, next, host);
        renewal.check(Instant.ofEpochMilli(clock.wallMs()));
        if (!renewal.droppedHosts().isEmpty()) {
            LOG.warn(
                    "{} no longer names the hosts {}, so clients cannot connect through them",
                    next.shown().file(),
                    renewal.droppedHosts());
        }
    }

    /** Returns what this node knows for the cluster's health. Does not block. */
    public List<HealthProblem> notices() {
        List<HealthProblem> notices = new ArrayList<>();
        expiryNotice()
                .ifPresent(text ->
                        notices.add(
                                HealthKind.CERTIFICATE_EXPIRING.problem(
                                        text, "renew it: see " + ADD_A_HOST)));
        int subjects = expiring.count();
        if (subjects > 0) {
            notices.add(
                    HealthKind.CLIENT_CERTIFICATES_EXPIRING.problem(
                            "clients of the node on %s whose certificates expire soon: %d"
                                    .formatted(host, subjects),
                            "renew them. The node's log names each subject"));
        }
        // Taffrail's own clients let another broker forward their calls.
        List<String> lacking = uncertified(kafkaHosts);
        if (!lacking.isEmpty()) {
            notices.add(
                    HealthKind.HOST_NOT_CERTIFIED.problem(
                            "the certificate of the node on %s lacks %s, where Kafka's clients connect"
                                    .formatted(host, String.join(" and ", lacking)),
                            "add that with 'taffrail security renew --add-hosts'"));
        }
        if (!reloadProblem.isEmpty()) {
            notices.add(cannotLoad("its changed TLS files"));
        }
        if (authenticator.cannotFetchKeys()) {
            notices.add(cannotLoad("jwt.keys"));
        }
        return notices;
    }

    private Optional<String> expiryNotice() {
        Instant now = Instant.ofEpochMilli(clock.wallMs());
        Instant expiry = tls.get().expiry();
        return !tls.get().expiresSoon(now)
                ? Optional.empty()
                : Optional.of(
                        "the certificate of the node on %s %s at %s"
                                .formatted(
                                        host,
                                        now.isAfter(expiry) ? "has expired" : "expires",
                                        expiry));
    }

    private HealthProblem cannotLoad(String what) {
        return HealthKind.SECURITY_RELOAD_FAILING.problem(
                "the node on %s cannot load %s".formatted(host, what), "its log has the reason");
    }

    public SecurityConfig config() {
        return config;
    }

    /** Returns the certificate that clients see at present. */
    public TlsIdentity shown() {
        return tls.get().shown();
    }

    /** Returns the principal that the certificate of one of Kafka's clients proves (U8). */
    public String judgeKafkaClient(SSLSession session, Channel connection) throws RefusedException {
        try {
            String principal = certificates.ofKafkaClient(session).principal();
            expiring.onHandshake(session);
            certified.watch(connection, session);
            return principal;
        } catch (RefusedException e) {
            audit.refused(
                    new AuditLog.Subject(
                            CallerIdentity.ANONYMOUS,
                            connection.remoteAddress(),
                            "Kafka handshake"),
                    e.failure());
            throw e;
        }
    }

    public ApiSecurity api() {
        return gate;
    }

    /**
     * Returns the factory of connections to the API of nodes, or empty while they use plaintext.
     */
    public Optional<ChannelFactory> peers() {
        return config.connectsWithTls()
                ? Optional.of(
                        new NettyChannelFactory(
                                new CurrentSslContext(() -> tls.get().peers()), certified::watch))
                : Optional.empty();
    }

    /** Returns the context for Raft, which trusts only nodes. */
    public SSLContext raft() {
        return CurrentJdkContext.of(() -> tls.get().raft(), certified);
    }

    /** Called when the Raft port has accepted a connection. Returns the task to run at its end. */
    public Runnable onRaftConnection(SSLSession session, Runnable close) {
        return certified.watch(session, close);
    }

    /** Called when the Raft port has refused a connection. */
    public void onRaftRefusal(SocketAddress address, Throwable cause) {
        audit.refusedHandshake("Raft", address, cause);
    }

    /** Returns the protection of the HTTP port, or empty if it is open. */
    public Optional<HttpSecurity> http() {
        return config.protectsMetrics()
                ? Optional.of(
                        new HttpSecurity(
                                CurrentJdkContext.of(() -> tls.get().http(), certified),
                                this::metricsRefusal))
                : Optional.empty();
    }

    private Optional<LogFailure> metricsRefusal(HttpsExchange request) {
        String principal = CallerIdentity.ANONYMOUS;
        LogFailure why;
        try {
            CallerIdentity caller =
                    authenticator
                            .identify(
                                    new Authenticator.Peer(
                                            request.getSSLSession(),
                                            request.getRemoteAddress().getAddress(),
                                            false),
                                    request.getRequestHeaders().getFirst("Authorization"))
                            .join();
            Permission needed = Permission.onCluster(Operation.DESCRIBE);
            if (accounts.of(caller).rights().allows(needed)) {
                return Optional.empty();
            }
            principal = caller.principal();
            why = caller.lacks(needed);
        } catch (CompletionException e) {
            why = ((RefusedException) Futures.causeOf(e)).failure();
        }
        audit.refused(
                new AuditLog.Subject(principal, request.getRemoteAddress(), "GET /metrics"), why);
        return Optional.of(why);
    }

    @Override
    public void close() {
        authenticator.close();
        audit.close();
    }
}
