// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.google.common.net.HostAndPort;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.protobuf.Message;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.broker.transport.connection.ProxiedCalls;
import io.taffrail.model.Clock;
import io.taffrail.model.LogFailure;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    private static final FileAttribute<?> NOT_FOR_OTHERS =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----"));
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    private static final int REASON_CHARACTERS = 500;
    private static final int LARGE_REQUEST_BYTES = 16 << 10;

    /** Heap of a line that waits, without its texts. */
    private static final int LINE_BYTES = 600;

    /** Caller and method that a line is about. */
    record Subject(
            String principal, SocketAddress address, Optional<SocketAddress> proxy, String method) {
        Subject(String principal, SocketAddress address, String method) {
            this(principal, address, Optional.empty(), method);
        }

        static Subject of(String principal, ServerCall<?, ?> call) {
            return new Subject(
                    principal,
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                    Optional.ofNullable(call.getAttributes().get(ProxiedCalls.PROXY)),
                    call.getMethodDescriptor().getFullMethodName());
        }
    }

    private final Optional<Path> file;
    private final Clock clock;
    private final MeterRegistry registry;
    private final Counter lost;
    private final ThreadPoolExecutor writer;

    // Separate, so that neither refusals nor large changes can hide a change.
    private final AuditBacklog refusals;
    private final AuditBacklog changes;
    private final AuditBacklog largeChanges;

    private boolean failing; // on the writer's thread

    AuditLog(Optional<Path> file, Clock clock, MeterRegistry registry, long backlogBytes) {
        this.file = file;
        this.clock = clock;
        this.refusals = new AuditBacklog(backlogBytes);
        this.changes = new AuditBacklog(backlogBytes);
        this.largeChanges = new AuditBacklog(backlogBytes);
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
                        new LinkedBlockingQueue<>(),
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
    void changed(
            Subject subject,
            Status.Code result,
            Optional<ItemResultSummary> items,
            Message request) {
        Map<String, Object> line = line(subject, "change", result.name());
        items.ifPresent(results -> {
            line.put("items", results.items());
            line.put("failed", results.failed());
            line.put("failures", results.failures());
        });
        AuditedRequest copy =
                result == Status.Code.INVALID_ARGUMENT
                        ? AuditedRequest.brief(request)
                        : AuditedRequest.whole(request);
        if (copy.encoded().size() < LARGE_REQUEST_BYTES) {
            addChange(changes, subject, line, copy);
        } else if (!addChange(largeChanges, subject, line, copy)) {
            addChange(changes, subject, line, AuditedRequest.brief(request));
        }
    }

    private boolean addChange(
            AuditBacklog backlog,
            Subject subject,
            Map<String, Object> line,
            AuditedRequest request) {
        return add(backlog, subject, request.encoded().size(), () -> writeParts(line, request));
    }

    /** Logs a refusal. */
    void refused(Subject subject, LogFailure why) {
        Counter.builder("taffrail.security.refusals")
                .description("Refused handshakes, calls and slots")
                .tag("reason", why.error().name())
                .register(registry)
                .increment();
        Map<String, Object> line = line(subject, "refusal", why.error().name());
        String detail = Ascii.truncate(why.message(), REASON_CHARACTERS, "...");
        line.put("detail", detail);
        add(refusals, subject, 2 * detail.length(), () -> write(line));
    }

    /** Logs a caller that has proved no identity, with the user that it has claimed to be. */
    void refusedIdentity(Subject subject, LogFailure why, Optional<String> user) {
        refused(
                subject,
                user.map(name -> LogFailure.of(why.error(), why.message() + " (user " + name + ")"))
                        .orElse(why));
    }

    /** Logs a connection to a port whose TLS handshake failed. */
    void refusedHandshake(String port, SocketAddress address, Throwable cause) {
        Throwable root = Throwables.getRootCause(cause);
        // Netty's message about plaintext can contain the received bytes.
        String why =
                String.valueOf(root.getMessage()).startsWith("not an SSL")
                        ? "not TLS"
                        : AuditingCertificateTrust.refusedIn(cause)
                                        .map(shown -> shown + " is refused: ")
                                        .orElse("")
                                + root;
        refused(
                new Subject(CallerIdentity.ANONYMOUS, address, port + " handshake"),
                CallerIdentity.unknown(why).failure());
    }

    /** Queues a task for the writer. If there is no room, counts a loss and returns false. */
    private boolean add(AuditBacklog backlog, Subject subject, int detailBytes, Runnable task) {
        long bytes = LINE_BYTES + 2L * subject.principal.length() + detailBytes;
        if (!backlog.tryAdd(subject.principal, bytes)) {
            lost.increment();
            return false;
        }
        writer.execute(() -> {
            try {
                task.run();
            } finally {
                backlog.remove(subject.principal, bytes);
            }
        });
        return true;
    }

    private Map<String, Object> line(Subject subject, String event, String result) {
        Map<String, Object> line = new LinkedHashMap<>();

        line.put("time", Instant.ofEpochMilli(clock.wallMs()).toString());
        line.put("audit", event);
        line.put("principal", subject.principal);
        line.put("address", text(subject.address));
        subject.proxy.ifPresent(proxy -> line.put("proxy", text(proxy)));
        line.put("method", subject.method);
        line.put("result", result);
        return line;
    }

    private static String text(SocketAddress socket) {
        InetSocketAddress address = (InetSocketAddress) socket;
        return HostAndPort.fromParts(address.getAddress().getHostAddress(), address.getPort())
                .toString();
    }

    private void writeParts(Map<String, Object> line, AuditedRequest request) {
        if (request.shortened()) {
            line.put("shortened", true);
        }
        Iterator<String> parts = request.parts();
        for (int part = 1; parts.hasNext(); part++) {
            String detail = parts.next();
            if (part > 1 || parts.hasNext()) {
                line.put("part", part);
            }
            line.put("detail", detail);
            write(line);
        }
    }

    private void write(Map<String, Object> line) {
        try {
            append(PlainText.line(JSONObjectUtils.toJSONString(line)) + "\n");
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
        try (OutputStream out =
                Channels.newOutputStream(
                        Files.newByteChannel(file.get(), Set.of(CREATE, APPEND), NOT_FOR_OTHERS))) {
            out.write(text.getBytes(UTF_8));
        }
    }

    /** Writes the lines that wait, for a few seconds at most. */
    @Override
    public void close() {
        MoreExecutors.shutdownAndAwaitTermination(writer, Duration.ofSeconds(4));
    }
}
