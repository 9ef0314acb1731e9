// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.ImageChunk;
import io.taffrail.api.internal.v1.MetadataServiceGrpc;
import io.taffrail.api.internal.v1.WatchMetadataRequest;
import io.taffrail.api.internal.v1.WatchMetadataResponse;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tests with two controllers. The first does not know this broker's registration yet. */
@Timeout(60)
class MetadataFollowerTest {
    private static final MetadataVersion BEFORE = new MetadataVersion(1, 0);
    private static final MetadataVersion AFTER = new MetadataVersion(1, 9);
    private static final long REGISTERED = 5;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(MetadataFollower.class);
    private final AtomicBoolean diskFails = new AtomicBoolean();
    private final AtomicBoolean memoryIsShort = new AtomicBoolean();
    private final AtomicInteger missing = new AtomicInteger();
    private final CompletableFuture<Void> completed = new CompletableFuture<>();
    private Server behind;
    private Server upToDate;
    private ControllerChannels channels;
    private MetadataFollower follower;

    /** Feed that sends one image. */
    private static final class Feed extends MetadataServiceGrpc.MetadataServiceImplBase {
        private final MetadataVersion version;

        Feed(MetadataVersion version) {
            this.version = version;
        }

        @Override
        public void watchMetadata(
                WatchMetadataRequest request, StreamObserver<WatchMetadataResponse> responses) {
            responses.onNext(
                    WatchMetadataResponse.newBuilder()
                            .setVersion(MetadataTranslator.toProto(version))
                            .setImage(ImageChunk.newBuilder().setLast(true))
                            .build());
        }
    }

    private static Server serve(MetadataVersion version) throws IOException {
        return NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new Feed(version))
                .build()
                .start();
    }

    @BeforeEach
    void start() throws IOException {
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        behind = serve(BEFORE);
        upToDate = serve(AFTER);
        channels =
                new ControllerChannels(
                        Map.of(1, address(behind), 2, address(upToDate)),
                        new NettyChannelFactory());
    }

    private static HostPort address(Server server) {
        return new HostPort("127.0.0.1", server.getPort());
    }

    @AfterEach
    void stop() {
        logger.detachAppender(log);
        follower.close();
        channels.close();
        thread.shutdownNow();
        behind.shutdownNow();
        upToDate.shutdownNow();
    }

    private CompletableFuture<MetadataImage> follow() {
        ClusterState cluster = new ClusterState(thread, OptionalInt::empty);
        follower =
                new MetadataFollower(
                        7,
                        channels,
                        cluster,
                        new NoContact(),
                        new Effects(),
                        MetadataImageRule.PROTOCOL,
                        Clock.SYSTEM,
                        thread);
        CompletableFuture<MetadataImage> published = new CompletableFuture<>();
        cluster.subscribe(published::complete);
        follower.start(REGISTERED);
        return published;
    }

    @Test
    void leavesControllerThatIsBehindWithoutAnError() throws Exception {
        MetadataImage image = follow().get(30, TimeUnit.SECONDS);

        assertThat(image.version()).isEqualTo(AFTER);
        assertThat(log.list).extracting(ILoggingEvent::getLevel).containsOnly(Level.INFO);
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "leaving the metadata feed of controller 1: it is behind this broker,"
                                + " and still catching up");
    }

    @Test
    void reportsMetadataThatCannotBeApplied() throws Exception {
        diskFails.set(true);

        follow().get(30, TimeUnit.SECONDS);

        assertThat(log.list)
                .filteredOn(event -> event.getLevel() == Level.ERROR)
                .singleElement()
                .satisfies(event -> {
                    assertThat(event.getFormattedMessage()).contains("of controller 2");
                    assertThat(event.getThrowableProxy().getMessage()).isEqualTo("no disk");
                });
    }

    @Test
    void triesAgainAfterAnError() throws Exception {
        memoryIsShort.set(true);

        assertThat(follow().get(30, TimeUnit.SECONDS).version()).isEqualTo(AFTER);
    }

    @Test
    void publishesAnImageOfWhichSomethingIsMissingAndCompletesIt() throws Exception {
        missing.set(3);

        assertThat(follow().get(30, TimeUnit.SECONDS).version()).isEqualTo(AFTER);
        completed.get(30, TimeUnit.SECONDS);
    }

    private final class Effects implements MetadataFollower.Effect {
        @Override
        public void applyImage(MetadataImage image) throws IOException {
            if (diskFails.getAndSet(false)) {
                throw new IOException("no disk");
            }
            if (memoryIsShort.getAndSet(false)) {
                throw new OutOfMemoryError("Cannot reserve direct buffer memory");
            }
        }

        @Override
        public void applyChanges(MetadataImage image, List<MetadataChange> changes) {}

        @Override
        public boolean isComplete() {
            return missing.get() == 0;
        }

        @Override
        public void complete() throws IOException {
            if (missing.decrementAndGet() > 0) {
                throw new IOException("one is missing yet");
            }
            completed.complete(null);
        }
    }

    private static final class NoContact implements ControllerContact {
        @Override
        public long answers() {
            return 0;
        }

        @Override
        public long committedIndex() {
            return 0;
        }
    }
}
