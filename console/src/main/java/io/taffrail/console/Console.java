// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console;

import com.google.common.base.Throwables;
import com.google.common.net.InetAddresses;
import io.taffrail.client.Credentials;
import io.taffrail.console.live.ConsoleSessions;
import io.taffrail.console.pages.ConsolePageSettings;
import io.taffrail.console.pages.ConsoleRouter;
import io.taffrail.console.records.RecordExport;
import io.taffrail.console.web.AnonymousConnections;
import io.taffrail.console.web.ConsoleAddressing;
import io.taffrail.console.web.ConsoleHttpHandler;
import io.taffrail.console.web.ConsoleOriginCheck;
import io.taffrail.console.web.ConsoleTls;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the web console: its HTTP server, and its clients of the cluster. It also
 * decides from the settings and the listen address whether users must sign in with their own
 * tokens. Thread-safe.
 */
public final class Console implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Console.class);
    private static final int THREADS = 64;
    private static final int CONNECTIONS = 1_000;
    private static final int HEADER_BYTES = 16 << 10;
    private static final Duration IDLE = Duration.ofSeconds(30);

    private final Server server = new Server(new QueuedThreadPool(THREADS, 4));
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ConsoleSettings settings;
    private final ConsoleAddressing front;
    private final ConsoleSessions sessions;
    private final ServerConnector connector;

    private Console(
            ConsoleSettings settings,
            InetAddress address,
            Optional<ConsoleTls> tls,
            RecordExport export) {
        this.settings = settings;
        front =
                !needsSignIn(settings, address) && hasIdentity(settings.client().credentials())
                        ? settings.front().withAnyKey()
                        : settings.front();
        sessions =
                needsSignIn(settings, address)
                        ? ConsoleSessions.withTokens(settings.client())
                        : ConsoleSessions.shared(settings.client());
        HttpConfiguration http = new HttpConfiguration();
        http.setSendServerVersion(false);
        http.setRequestHeaderSize(HEADER_BYTES);
        http.setResponseHeaderSize(HEADER_BYTES);
        // Guard checks the host. Probes and proxies use names that the certificate lacks.
        http.addCustomizer(new SecureRequestCustomizer(false));
        connector =
                new ServerConnector(
                        server,
                        1,
                        1,
                        AbstractConnectionFactory.getFactories(
                                tls.map(ConsoleTls::factory).orElse(null),
                                new HttpConnectionFactory(http)));
        connector.setHost(address.getHostAddress());
        connector.setPort(settings.listen().port());
        connector.setIdleTimeout(IDLE.toMillis());
        AnonymousConnections anonymous = new AnonymousConnections();
        connector.addEventListener(anonymous);
        connector.setAcceptQueueSize(CONNECTIONS);
        server.addConnector(connector);
        server.addBean(new NetworkConnectionLimit(CONNECTIONS, server));
        List<String> hosts = new ArrayList<>(settings.front().hosts());
        hosts.add(host());
        server.setHandler(
                new ConsoleHttpHandler(
                        new ConsoleOriginCheck(hosts, tls.isPresent()),
                        front,
                        anonymous,
                        new ConsoleRouter(
                                sessions,
                                new ConsolePageSettings(
                                        settings.clusterName().isBlank()
                                                ? settings.client().bootstrap().get(0).toString()
                                                : settings.clusterName(),
                                        settings.readOnly(),
                                        settings.types()),
                                export)));
    }

    private static boolean hasIdentity(Credentials own) {
        return Stream.of(
                        own.tlsCert(),
                        own.tlsCertPem(),
                        own.tokenFile(),
                        own.token(),
                        own.tokenSource())
                .anyMatch(Optional::isPresent);
    }

    private static boolean needsSignIn(ConsoleSettings settings, InetAddress address) {
        // Another name than localhost means that a proxy brings other users to the loopback
        // address.
        return !settings.shareIdentity()
                && !(address.isLoopbackAddress()
                        && settings.front().hosts().isEmpty()
                        && !settings.front().hasProxies());
    }

    /**
     * Starts a console. The cluster need not answer yet.
     *
     * @throws IllegalArgumentException if users would send their tokens without TLS
     * @throws IOException if the address or the TLS files cannot be used
     */
    public static Console start(ConsoleSettings settings, RecordExport export) throws IOException {
        InetAddress address;
        try {
            address = InetAddress.getByName(settings.listen().host());
        } catch (IOException e) {
            throw cannotListen(settings, e);
        }
        if (needsSignIn(settings, address) && settings.front().key().isPresent()) {
            throw new IllegalArgumentException(
                    "--access-key-file has no use here, because users sign in with their own tokens: remove it, or set --share-identity");
        }
        if (needsSignIn(settings, address)
                && settings.tls().isEmpty()
                && !settings.front().hasProxies()) {
            throw new IllegalArgumentException(
                    "users of other machines sign in with their tokens, which needs TLS: set --https-cert and"
                            + " --https-key, or --trusted-proxy for a proxy that ends TLS. Or set --share-identity, with which every visitor has this command's permissions");
        }
        Optional<ConsoleTls> tls =
                settings.tls().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new ConsoleTls(settings.tls().get()));
        Console console = new Console(settings, address, tls, export);
        try {
            console.server.start();
        } catch (Exception e) {
            console.close();
            throw cannotListen(settings, e);
        }
        console.every(Duration.ofSeconds(2), console.sessions::tick);
        tls.ifPresent(files -> console.every(Duration.ofSeconds(10), files::renew));
        return console;
    }

    private static IOException cannotListen(ConsoleSettings settings, Exception cause) {
        return new IOException(
                "cannot listen on %s: %s"
                        .formatted(settings.listen(), Throwables.getRootCause(cause).getMessage()),
                cause);
    }

    private void every(Duration interval, Runnable task) {
        var _ =
                timer.scheduleWithFixedDelay(
                        () -> {
                            try {
                                task.run();
                            } catch (RuntimeException e) {
                                LOG.warn("a task of the console failed; it continues", e);
                            }
                        },
                        0,
                        interval.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    private String host() {
        String host = settings.listen().host();
        boolean any =
                InetAddresses.isInetAddress(host)
                        && InetAddresses.forString(host).isAnyLocalAddress();
        return any ? settings.front().hosts().stream().findFirst().orElse("localhost") : host;
    }

    /** Returns the address for a browser, with the key if the console needs one. */
    public String url() {
        return (settings.tls().isPresent() ? "https://" : "http://")
                + new HostPort(host(), connector.getLocalPort())
                + front.prefix();
    }

    /** Waits until the console is closed. */
    public void join() throws InterruptedException {
        server.join();
    }

    @Override
    public void close() {
        timer.shutdownNow();
        sessions.close(); // first, so that searches and tails end
        try {
            server.stop();
        } catch (Exception e) {
            LOG.warn("the console's server did not stop cleanly", e);
        }
    }
}
