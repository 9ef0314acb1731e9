// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.DecideTransaction;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.coordinator.WriterAccess;
import io.taffrail.broker.replication.api.LeaderTransactionParts;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.broker.transactions.service.TransactionService;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.Clock;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.ReportedTransactionPart;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Refusals of a broker that need a state which real clusters are slow to reach. */
class TransactionServiceTest {
    private static final Writer WRITER =
            Writer.newBuilder().setGroupId("g").setProducerId(WriterIds.of(1, 0, 1)).build();

    /** Requests that have reached the coordinator. */
    private final List<WriterRequest> asked = new CopyOnWriteArrayList<>();

    private ProduceFixture fixture;
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        fixture = new ProduceFixture(directory);
        fixture.knowTopic(2);
        WriterAccess coordinator =
                (partition, request, principal) -> {
                    asked.add(request);
                    return CompletableFuture.completedFuture(WriterResponse.getDefaultInstance());
                };
        TransactionService service =
                new TransactionService(
                        new TransactionService.Environment(
                                ProduceFixture.BROKER_ID,
                                fixture.cluster,
                                fixture.partitions,
                                List::of,
                                fixture.forwarding,
                                fixture.methods.transactions(),
                                coordinator,
                                Clock.SYSTEM));
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addServices(service.definitions())
                        .build()
                        .start();
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                        .usePlaintext()
                        .build();
    }

    @AfterEach
    void stop() throws Exception {
        channel.shutdownNow();
        server.shutdownNow();
        fixture.close();
    }

    private TransactionServiceGrpc.TransactionServiceBlockingStub stub() {
        return TransactionServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    private static LogFailure refusal(ThrowingCallable call) {
        return StatusTranslator.fromException(catchThrowable(call)).orElseThrow();
    }

    @Test
    void aBrokerWithoutMetadataLetsTheClientRetry() {
        fixture.cluster.set(MetadataImage.EMPTY);
        OpenWriterRequest open = OpenWriterRequest.newBuilder().setGroupId("g").build();

        assertThat(refusal(() -> stub().openWriter(open)).error())
                .isEqualTo(LogError.LEADER_UNKNOWN);
        assertThat(asked).isEmpty();
    }

    @Test
    void sharesOfMoreThanOneGibibyteTogetherAreAborted() {
        fixture.lead(0).setShares(new ShareOf(1 << 29));
        FakePartitionLeader second = fixture.lead(1);

        second.setShares(new ShareOf(1 << 29));
        assertThat(commitBothShares().getSharesCount()).isEqualTo(2);

        second.setShares(new ShareOf((1 << 29) + 1));
        DecideTransaction tooLarge = commitBothShares();
        assertThat(tooLarge.getSharesList()).isEmpty();
        LogFailure why = StatusTranslator.fromStatus(tooLarge.getFailure()).orElseThrow();
        assertThat(why.error()).isEqualTo(LogError.TRANSACTION_TOO_LARGE);
        assertThat(why.message()).contains("at most 1073741824 bytes");
    }

    private DecideTransaction commitBothShares() {
        TransactRequest.Builder request = TransactRequest.newBuilder().setWriter(WRITER);
        for (int partition = 0; partition < 2; partition++) {
            request.addSharesBuilder().setTopic("orders").setPartition(partition).setRecordCount(1);
        }
        var _ = stub().transact(request.build());
        return asked.remove(0).getDecide();
    }

    /** Leader that confirms every share, with this size. */
    private record ShareOf(long bytes) implements LeaderTransactionParts {
        @Override
        public ReportedTransactionPart report(long writerId) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> end(
                long writerId, ReportedTransactionPart share, boolean commits, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<OpenTransactionPart> confirm(
                TransactionId id, int recordCount, Duration timeout) {
            return CompletableFuture.completedFuture(
                    new OpenTransactionPart(id.writerId(), id.number(), 0, 0, 1, 1, 1, bytes, 0));
        }

        @Override
        public List<OpenTransactionPart> open() {
            return List.of();
        }

        @Override
        public Optional<OpenTransactionPart> find(TransactionId id) {
            return Optional.empty();
        }

        @Override
        public CompletableFuture<Void> mark(
                TransactionId id, ConfirmedShare share, Duration timeout) {
            throw new UnsupportedOperationException();
        }
    }
}
