// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.CloseWriterRequest;
import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeWritersRequest;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ResetGroupOffsetsRequest;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.Writer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.console.records.PartitionOffsetRange;
import io.taffrail.console.records.RecordQuery;
import io.taffrail.console.records.SelectedOffsets;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.StubTransactions;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Effects of writers on groups and on each other, on one real node with bare stubs. */
@ExtendWith(SharedNode.class)
@Timeout(120)
class WritersIT {
    private final String name = "w-" + UUID.randomUUID();
    private NodeChannel channel;
    private StubTransactions log;
    private TransactionServiceGrpc.TransactionServiceBlockingStub stub;

    @BeforeEach
    void connect(NodeProcess node) {
        channel = NodeChannel.to(node);
        channel.createTopic(name, 1);
        log = new StubTransactions(channel.channel(), name);
        stub = TransactionServiceGrpc.newBlockingStub(channel.channel());
    }

    @AfterEach
    void disconnect() {
        channel.close();
    }

    private long resetToLatest() {
        ResetGroupOffsetsRequest.Builder request =
                ResetGroupOffsetsRequest.newBuilder().setGroupId(name).setTopic(name);
        request.getToBuilder().setAnchor(Anchor.ANCHOR_LATEST);
        return channel.groups()
                .resetGroupOffsets(request.build())
                .getResults(0)
                .getPosition()
                .getPosition()
                .getOffset();
    }

    private GroupPartition described() {
        return channel.groups()
                .describeGroup(DescribeGroupRequest.newBuilder().setGroupId(name).build())
                .getPartitions(0);
    }

    @Test
    void theLagCountsWhatWaitsBehindAnOpenTransactionButNoAbortedEnd() throws Exception {
        assertThat(resetToLatest()).isZero();
        log.abort(log.begin("aborted"));
        log.settle();
        assertThat(described().getLagRecords()).isZero();

        Writer writer = log.begin("open");
        log.append("waits");
        GroupPartition waiting = described();
        log.abort(writer);

        assertThat(waiting.getLagRecords()).isEqualTo(2);
        assertThat(waiting.hasLagTime()).isTrue();
    }

    @Test
    void aResetToLatestSkipsWhatWaitsBehindAnOpenTransaction() throws Exception {
        Writer writer = log.begin("open");
        log.append("skipped");
        assertThat(resetToLatest()).isEqualTo(2);
        assertThat(described().getLagRecords()).isZero();

        ConsumeOpen.Builder open = ConsumeOpen.newBuilder();
        open.getMembershipBuilder().setGroupId(name).addTopics(name);
        try (ConsumeCall member = new ConsumeCall(channel.channel(), open)) {
            Deadline.await(
                    "the member has the partition", () -> !described().getMemberId().isEmpty());
            log.append("read");
            log.commit(writer);
            Deadline.await("a record arrives", () -> !member.offsets(0).isEmpty());
            assertThat(member.offsets(0)).containsExactly(2L);
        }
    }

    @Test
    void theConsolesSearchByTimeCoversWhatWaitsBehindAnOpenTransaction(NodeProcess node) {
        Writer writer = log.begin("open");
        log.append("waits");
        Map<String, String> url =
                Map.of("topic", name, "from", "time", "time", "2001-01-01T00:00:00");
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            assertThat(
                            SelectedOffsets.of(
                                            client.admin(),
                                            RecordQuery.of(
                                                    new HttpParameters(url), TopicTypes.NONE))
                                    .ranges()
                                    .stream()
                                    .mapToLong(PartitionOffsetRange::size)
                                    .sum())
                    .isEqualTo(2);
        } finally {
            log.abort(writer);
        }
    }

    private Writer open() {
        return stub.openWriter(
                        OpenWriterRequest.newBuilder().setGroupId(name).setName("only").build())
                .getWriter();
    }

    private void commit(Writer writer, int number) {
        TransactRequest.Builder request =
                TransactRequest.newBuilder().setWriter(writer).setNumber(number);
        request.addRecordsBuilder().setTopic(name).addRecordsBuilder();
        var _ = stub.transact(request.build());
    }

    private int storedRecords() {
        return channel.log()
                .read(
                        ReadRequest.newBuilder()
                                .setTopic(name)
                                .setIsolation(Isolation.ISOLATION_READ_UNCOMMITTED)
                                .build())
                .getRecordsCount();
    }

    @Test
    void aClosedWriterStoresNothingMoreAndStillLearnsItsLastCommit() {
        Writer replaced = open();
        Writer closed = open();
        commit(closed, 0);
        log.abort(closed);
        assertThatThrownBy(() -> commit(replaced, 0)).hasMessageContaining("REPLACED");
        int before = storedRecords();

        commit(closed, 0);
        assertThatThrownBy(() -> commit(closed, 1)).hasMessageContaining("CLOSED");
        assertThatThrownBy(() -> commit(replaced, 1)).hasMessageContaining("REPLACED");

        assertThat(storedRecords()).isEqualTo(before);
    }

    @Test
    void aCloseThatKeepsTheNameCountsAsAnAbort() {
        Writer writer = open();

        var _ =
                stub.closeWriter(
                        CloseWriterRequest.newBuilder()
                                .setWriter(writer)
                                .setKeepName(true)
                                .build());

        DescribeWritersRequest all = DescribeWritersRequest.newBuilder().setGroupId(name).build();
        assertThat(stub.describeWriters(all).getWriters(0).getClosedCause()).isEqualTo("ABORTED");
    }

    @Test
    void aRepeatedCallOfAnInstanceGetsTheSameWriter() {
        commit(open(), 0);
        OpenWriterRequest request =
                OpenWriterRequest.newBuilder()
                        .setGroupId(name)
                        .setName("only")
                        .setInstanceId(7)
                        .build();
        Writer writer = stub.openWriter(request).getWriter();

        assertThat(log.read()).as("the commit of the former instance").hasSize(1);
        assertThat(stub.openWriter(request).getWriter()).isEqualTo(writer);
        commit(writer, 0);
    }
}
