// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.google.common.net.HostAndPort;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.model.Clock;
import io.taffrail.model.LogFailure;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log with a JSON line for each administrative change and each refusal. Its own thread writes them,
 * so no method blocks. Thread-safe.
 */
final class AuditLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
    private static final int MAX_WAITING = 20_000;
    private static final int REASON_CHARACTERS = 500;
    private static final int REQUEST_CHARACTERS = 100_000;

    /** Caller and method that a line is about. */
    record Subject(String principal, SocketAddress address, String method) {}

    private final Optional<Path> file;
    private final Clock clock;
    private final MeterRegistry registry;
    private final Counter lost;
    private final ThreadPoolExecutor writer;
    private boolean failing; // on the writer's thread

    AuditLog(Optional<Path> file, Clock clock, MeterRegistry registry) {
        this.file = file;
        this.clock = clock;
        this.registry = registry;
        this.lost =
                Counter.builder("taffrail.audit.lost")
                        .description("Lines of the audit log that could not be written")
                        .register(registry);
        this.writer =
                new ThreadPoolExecutor(
                        1,
                        1,
                        0,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(MAX_WAITING),
                        new ThreadFactoryBuilder().setNameFormat("audit").setDaemon(true).build(),
                        (line, pool) -> lost.increment());
    }

    /** Throws if the file cannot be written. */
    void check() throws IOException {
        try {
            append("");
        } catch (IOException e) {
            throw new IOException("cannot write to audit.file: " + e.getMessage(), e);
        }
    }

    /** Logs an administrative request that was allowed, with the status of its answer. */
    void changed(Subject subject, String result, String request) {
        add(subject, "change", result, Ascii.truncate(request, REQUEST_CHARACTERS, "..."));
    }

    /**
     * Logs a refusal. Refusals get only half of the queue, so that a flood of them cannot hide a
     * change.
     */
    void refused(Subject subject, LogFailure why) {
        Counter.builder("taffrail.security.refusals")
                .description("Refused handshakes, calls and slots")
                .tag("reason", why.error().name())
                .register(registry)
                .increment();
        if (writer.getQueue().size() < MAX_WAITING / 2) {
            add(
                    subject,
                    "refusal",
                    why.error().name(),
                    Ascii.truncate(why.message(), REASON_CHARACTERS, "..."));
        } else {
            lost.increment();
        }
    }

    /** Logs a connection to a port whose TLS handshake failed. */
    void refusedHandshake(String port, SocketAddress address, Throwable cause) {
        Throwable root = Throwables.getRootCause(cause);
        // Netty's message about plaintext can contain the received bytes.
        String why =
                String.valueOf(root.getMessage()).startsWith("not an SSL")
                        ? "not TLS"
                        : root.toString();
        refused(
                new Subject(Caller.ANONYMOUS, address, port + " handshake"),
                Caller.unknown(why).failure());
    }

    private void add(Subject subject, String event, String result, String detail) {
        Map<String, Object> line = new LinkedHashMap<>();
        InetSocketAddress address = (InetSocketAddress) subject.address;
        line.put("time", Instant.ofEpochMilli(clock.wallMs()).toString());
        line.put("audit", event);
        line.put("principal", subject.principal);
        line.put(
                "address",
                HostAndPort.fromParts(address.getAddress().getHostAddress(), address.getPort())
                        .toString());
        line.put("method", subject.method);
        line.put("result", result);
        line.put("detail", detail);
        writer.execute(() -> write(JSONObjectUtils.toJSONString(line) + "\n"));
    }

    private void write(String line) {
        try {
            append(line);
            failing = false;
        } catch (IOException e) {
            lost.increment();
            if (!failing) {
                LOG.error(
                        "lines of the audit log are lost until audit.file can be written again: {}",
                        e.getMessage());
            }
            failing = true;
        }
    }

    /** Opens the file for each line, so that it can be rotated by renaming. */
    private void append(String text) throws IOException {
        if (file.isEmpty()) {
            System.out.writeBytes(text.getBytes(UTF_8));
            System.out.flush();
            return;
        }
        try (OutputStream out = new FileOutputStream(file.get().toFile(), true)) {
            out.write(text.getBytes(UTF_8));
        }
    }

    /** Writes the lines that wait, for a few seconds at most. */
    @Override
    public void close() {
        MoreExecutors.shutdownAndAwaitTermination(writer, Duration.ofSeconds(4));
    }
}
