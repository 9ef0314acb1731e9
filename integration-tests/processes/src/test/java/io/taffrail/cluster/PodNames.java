// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * DNS names of pods. The containers read them in a file {@code hosts}, which they all mount, and
 * clients in this process through gRPC. A change takes effect after some time, because the DNS
 * server of Kubernetes caches its answers.
 */
final class PodNames extends NameResolverProvider implements AutoCloseable {
    private static final int PRIORITY = 9; // above gRPC's own resolver of DNS names
    private static final int FILE_BYTES = 4096;

    /**
     * Logger that warns at each attempt to connect to a pod that has no address, which is expected
     * here.
     */
    private static final Logger GRPC = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private final Path file;
    private final Duration delay;
    private final String service;
    private final Supplier<Optional<String>> endpoint;
    private final Map<String, String> addresses = new ConcurrentSkipListMap<>();
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();

    /**
     * @param delay time until a change takes effect
     * @param service name of the Service for clients
     * @param endpoint returns the address to which the Service leads the next connection
     */
    PodNames(Path file, Duration delay, String service, Supplier<Optional<String>> endpoint)
            throws IOException {
        this.file = file;
        this.delay = delay;
        this.service = service;
        this.endpoint = endpoint;
        Files.createFile(file);
        write();
        GRPC.setLevel(Level.SEVERE);
        NameResolverRegistry.getDefaultRegistry().register(this);
    }

    /** Gives an address to these names, or takes it from them if it is empty. */
    @SuppressWarnings("FutureReturnValueIgnored") // a failure shows as a name that is not found
    void publish(List<String> hosts, Optional<String> address) {
        executor.schedule(
                () -> {
                    for (String host : hosts) {
                        address.ifPresentOrElse(
                                value -> addresses.put(host, value), () -> addresses.remove(host));
                    }
                    write();
                },
                delay.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** Replaces the content in one write, so that no reader finds half of it. */
    private void write() {
        StringBuilder text = new StringBuilder("127.0.0.1 localhost\n");
        addresses.forEach((host, address) -> text.append(address + " " + host + "\n"));
        text.append("\n".repeat(FILE_BYTES - text.length()));
        try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "rw")) {
            content.write(text.toString().getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Optional<String> address(String host) {
        return host.equals(service) ? endpoint.get() : Optional.ofNullable(addresses.get(host));
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        String authority = target.getPath().substring(1);
        URI address = URI.create("dns://" + authority);
        return new NameResolver() {
            private Listener2 listener;

            @Override
            public String getServiceAuthority() {
                return authority;
            }

            @Override
            public void start(Listener2 channel) {
                listener = channel;
                refresh();
            }

            @Override
            public void refresh() {
                args.getSynchronizationContext().execute(this::resolve);
            }

            private void resolve() {
                StatusOr<List<EquivalentAddressGroup>> found =
                        address(address.getHost())
                                .map(ip -> new InetSocketAddress(ip, address.getPort()))
                                .map(socket -> List.of(new EquivalentAddressGroup(socket)))
                                .map(StatusOr::fromValue)
                                .orElseGet(
                                        () ->
                                                StatusOr.fromStatus(
                                                        Status.UNAVAILABLE.withDescription(
                                                                "no address for " + authority)));
                listener.onResult2(
                        ResolutionResult.newBuilder().setAddressesOrError(found).build());
            }

            @Override
            public void shutdown() {}
        };
    }

    @Override
    public String getDefaultScheme() {
        return "dns";
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return PRIORITY;
    }

    @Override
    public void close() {
        NameResolverRegistry.getDefaultRegistry().deregister(this);
        GRPC.setLevel(null);
        executor.shutdownNow();
    }
}
