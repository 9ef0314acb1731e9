// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.taffrail.testsupport.SimulatedStore.Request;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Relay on loopback in front of an S3 server without TLS. It delays, refuses, damages and counts
 * requests. It changes no header, so signatures stay valid. Each connection has a thread, which
 * only copies bodies. Thread-safe.
 */
public final class StoreRelay implements AutoCloseable {
    private static final String SLOW_DOWN =
            "<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>";

    private final URI target;
    private final ServerSocket listener;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private final Map<Request, Long> requests = new ConcurrentHashMap<>();
    private final AtomicLong uploadedBytes = new AtomicLong();
    private final AtomicLong downloadedBytes = new AtomicLong();
    private volatile Duration delay = Duration.ZERO;
    private volatile boolean down;
    private volatile boolean slowDown;
    private volatile boolean damageGets;

    private StoreRelay(URI target, ServerSocket listener) {
        this.target = target;
        this.listener = listener;
    }

    /** Starts a relay to a server, such as {@link Seaweed#endpoint}. */
    public static StoreRelay start(URI target) throws IOException {
        StoreRelay relay =
                new StoreRelay(
                        target,
                        new ServerSocket(
                                0, 256, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
        startThread(relay::accept);
        return relay;
    }

    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + listener.getLocalPort());
    }

    /** Sets the time that each request waits before it is passed on. */
    public void delay(Duration delay) {
        this.delay = delay;
    }

    /** Sets whether open connections, and new ones, are closed without an answer. */
    public void down(boolean down) {
        this.down = down;
        if (down) {
            clients.forEach(StoreRelay::closeQuietly);
        }
    }

    /** Sets whether all requests get the answer 503 SlowDown. */
    public void slowDown(boolean slowDown) {
        this.slowDown = slowDown;
    }

    /** Sets whether a bit is flipped in the middle of each object or range that is read. */
    public void damageGets(boolean damageGets) {
        this.damageGets = damageGets;
    }

    /** Returns the number of requests of one kind. HEAD counts as GET, and POST as PUT. */
    public long requests(Request kind) {
        return requests.getOrDefault(kind, 0L);
    }

    /** Returns the number of requests that arrived while the relay was not down. */
    public long requests() {
        return Stream.of(Request.values()).mapToLong(this::requests).sum();
    }

    /** Returns the size of all bodies that were passed to the server. */
    public long uploadedBytes() {
        return uploadedBytes.get();
    }

    /** Returns the size of all bodies that were passed to clients. */
    public long downloadedBytes() {
        return downloadedBytes.get();
    }

    @Override
    public void close() {
        closeQuietly(listener);
        down(true);
    }

    private static void startThread(Runnable task) {
        Thread thread = new Thread(task, "store-relay");
        thread.setDaemon(true);
        thread.start();
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is closed anyway.
        }
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                clients.add(client);
                startThread(() -> serve(client));
            }
        } catch (IOException e) {
            // The relay was closed.
        }
    }

    private void serve(Socket socket) {
        try (socket;
                Socket upstream =
                        new Socket(
                                InetAddress.getAllByName(target.getHost())[0], target.getPort())) {
            Peer client = new Peer(socket);
            Peer server = new Peer(upstream);
            boolean open = true;
            while (open && !down) {
                open = relay(client, server);
            }
        } catch (IOException | InterruptedException e) {
            // One side has closed its connection, which closes the other.
        } finally {
            clients.remove(socket);
        }
    }

    /** Relays one request and its response. Returns whether the connection can serve another. */
    private boolean relay(Peer client, Peer server) throws IOException, InterruptedException {
        Head request = client.readHead();
        requests.merge(request.kind(), 1L, Long::sum);
        if (!delay.isZero()) {
            Thread.sleep(delay.toMillis());
        }
        boolean expects = request.header("expect").isPresent();
        if (slowDown) {
            if (!expects) {
                client.copyBody(request, OutputStream.nullOutputStream(), false, new AtomicLong());
            }
            client.write(
                    "HTTP/1.1 503 Slow Down\r\nConnection: close\r\nContent-Length: "
                            + SLOW_DOWN.length()
                            + "\r\n\r\n"
                            + SLOW_DOWN);
            return false;
        }
        server.write(request.text);
        if (expects) {
            Head interim = server.readHead();
            if (interim.status() != 100) {
                respond(request, interim, server, client);
                return false;
            }
            client.write(interim.text);
        }
        client.copyBody(request, server.out, false, uploadedBytes);
        Head response = server.readHead();
        respond(request, response, server, client);
        return !response.header("connection").equals(Optional.of("close"));
    }

    private void respond(Head request, Head response, Peer server, Peer client) throws IOException {
        client.write(response.text);
        if (!request.text.startsWith("HEAD ")) {
            boolean damages =
                    damageGets && request.kind() == Request.GET && response.status() < 300;
            server.copyBody(response, client.out, damages, downloadedBytes);
        }
    }

    /** First line and headers of a request or response, with the empty line that ends them. */
    private record Head(String text) {
        Optional<String> header(String name) {
            String lower = text.toLowerCase(Locale.ROOT);
            int start = lower.indexOf("\r\n" + name + ":");
            return start < 0
                    ? Optional.empty()
                    : Optional.of(
                            lower.substring(
                                            start + name.length() + 3,
                                            lower.indexOf('\r', start + 1))
                                    .strip());
        }

        int status() {
            return Integer.parseInt(text.split(" ", 3)[1]);
        }

        Request kind() {
            String[] words = text.split(" ", 3);
            return switch (words[0]) {
                case "GET", "HEAD" -> words[1].contains("list-type=") ? Request.LIST : Request.GET;
                case "DELETE" -> Request.DELETE;
                default -> Request.PUT;
            };
        }
    }

    /** One of the two connections of a relayed client. */
    private static final class Peer {
        private final InputStream in;
        private final OutputStream out;
        private final byte[] buffer = new byte[128 << 10];

        Peer(Socket socket) throws IOException {
            socket.setTcpNoDelay(true);
            in = new BufferedInputStream(socket.getInputStream());
            out = socket.getOutputStream();
        }

        void write(String text) throws IOException {
            out.write(text.getBytes(ISO_8859_1));
        }

        Head readHead() throws IOException {
            return new Head(readThroughEmptyLine());
        }

        private String readThroughEmptyLine() throws IOException {
            StringBuilder text = new StringBuilder();
            String line;
            do {
                line = readLine();
                text.append(line);
            } while (!line.isBlank());
            return text.toString();
        }

        private String readLine() throws IOException {
            StringBuilder line = new StringBuilder();
            for (int next = in.read(); next != '\n'; next = in.read()) {
                if (next < 0) {
                    throw new EOFException();
                }
                line.append((char) next);
            }
            return line.append('\n').toString();
        }

        void copyBody(Head head, OutputStream to, boolean damages, AtomicLong counter)
                throws IOException {
            if (head.header("transfer-encoding").isEmpty()) {
                copy(
                        head.header("content-length").map(Long::parseLong).orElse(0L),
                        to,
                        damages,
                        counter);
                return;
            }
            while (true) {
                String line = readLine();
                to.write(line.getBytes(ISO_8859_1));
                long bytes = Long.parseLong(line.split(";", 2)[0].strip(), 16);
                if (bytes == 0) {
                    to.write(readThroughEmptyLine().getBytes(ISO_8859_1));
                    return;
                }
                copy(bytes, to, damages, counter);
                to.write(readLine().getBytes(ISO_8859_1));
            }
        }

        private void copy(long bytes, OutputStream to, boolean damages, AtomicLong counter)
                throws IOException {
            for (long done = 0; done < bytes; ) {
                int read = in.read(buffer, 0, (int) Math.min(buffer.length, bytes - done));
                if (read < 0) {
                    throw new EOFException();
                }
                long middle = bytes / 2 - done;
                if (damages && middle >= 0 && middle < read) {
                    buffer[(int) middle] ^= 1;
                }
                counter.addAndGet(read);
                to.write(buffer, 0, read);
                done += read;
            }
        }
    }
}
