// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("processes")
class NameLookupsTest {
    private static final String NAME = "node-2.example";
    private static final int JAVAS_OWN_SECONDS = 30;

    /** Runs in a JVM of its own, because the JDK reads the settings and the file of names once. */
    @Test
    void anotherAddressBehindTheSameNameIsFoundSoon(@TempDir Path folder) throws Exception {
        Path names = Files.writeString(folder.resolve("names"), "127.0.0.1 " + NAME + "\n");
        Path output = folder.resolve("output");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-Djdk.net.hosts.file=" + names,
                                "-cp",
                                System.getProperty("java.class.path"),
                                Moved.class.getName(),
                                names.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            requireInTime(process.waitFor(2, TimeUnit.MINUTES), "it ends");
        } finally {
            process.destroyForcibly();
        }
        String said = Files.readString(output);
        assumeTrue(!said.contains("no second address"), "this machine has no 127.0.0.2");
        assertThat(said).containsPattern("found after [0-9]+ s");
        long seconds = Long.parseLong(said.replaceAll("(?s).*found after ([0-9]+) s.*", "$1"));
        assertThat(seconds).isLessThan(JAVAS_OWN_SECONDS / 2);
    }

    /** A server that moves to another address, and a client that knows its name. */
    static final class Moved {
        private Moved() {}

        public static void main(String[] arguments) throws Exception {
            NameLookups.forgetSoon();
            Server before = serve("127.0.0.1", 0, ServingStatus.SERVING);
            Server after;
            try {
                after = serve("127.0.0.2", before.getPort(), ServingStatus.NOT_SERVING);
            } catch (IOException e) {
                System.out.println("no second address: " + e);
                System.exit(0);
                return;
            }
            ManagedChannel channel =
                    new NettyChannelFactory().open(new HostPort(NAME, after.getPort()));
            require(ask(channel) == ServingStatus.SERVING);
            Files.writeString(Path.of(arguments[0]), "127.0.0.2 " + NAME + "\n");
            before.shutdownNow();
            long moved = System.nanoTime();
            while (ask(channel) != ServingStatus.NOT_SERVING) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - moved);
            System.out.println("found after " + seconds + " s");
            System.exit(0);
        }

        private static void require(boolean condition) {
            if (!condition) {
                throw new IllegalStateException("the first address does not answer");
            }
        }

        private static Server serve(String address, int port, ServingStatus status)
                throws IOException {
            HealthStatusManager health = new HealthStatusManager();
            health.setStatus("", status);
            return NettyServerBuilder.forAddress(new InetSocketAddress(address, port))
                    .addService(health.getHealthService())
                    .build()
                    .start();
        }

        private static ServingStatus ask(ManagedChannel channel) {
            try {
                return HealthGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(5, TimeUnit.SECONDS)
                        .check(HealthCheckRequest.getDefaultInstance())
                        .getStatus();
            } catch (StatusRuntimeException e) {
                return ServingStatus.UNKNOWN;
            }
        }
    }
}
