// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.DeleteRecordsRequest;
import io.taffrail.api.v1.DeleteRecordsTarget;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.api.v1.GroupPartition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.GroupState;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.Membership;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.Routing;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.faults.FaultyCluster;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.node.groups.TestMember;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that any broker accepts requests for all partitions. The clients are generated stubs that
 * know one broker and never look for leaders.
 */
interface ForwardingTests {
    int NODES = 3;
    String FORWARDED = "taffrail_fetch_forwarded_bytes_total";

    FaultyCluster cluster();

    @Test
    default void anyBrokerForwardsToTheLeader() throws Exception {
        // One replica, because a broker that has one forwards no reads.
        String topic = "forwarded";
        TaffrailClient.await(
                cluster()
                        .observer()
                        .through(0)
                        .admin()
                        .createTopic(
                                NewTopic.named(topic)
                                        .withAssignments(
                                                List.of(List.of(0), List.of(1), List.of(2)))));
        cluster().awaitInSync(topic);
        double written = metricOfNode1("taffrail_produce_forwarded_bytes_total");
        double fetched = metricOfNode1(FORWARDED);
        for (int broker = 0; broker < NODES; broker++) {
            for (int partition = 0; partition < NODES; partition++) {
                assertThat(append(broker, topic, partition, "from " + broker)).isEqualTo(broker);
            }
        }
        for (int broker = 0; broker < NODES; broker++) {
            ListOffsetsRequest.Builder latest = ListOffsetsRequest.newBuilder();
            for (int partition = 0; partition < NODES; partition++) {
                ReadResponse read = cluster().stubs().log(broker).read(readOf(topic, partition));
                assertThat(read.getRecordsList())
                        .extracting(each -> each.getValue().toStringUtf8())
                        .containsExactly("from 0", "from 1", "from 2");
                latest.addQueries(
                        OffsetQuery.newBuilder()
                                .setTopic(topic)
                                .setPartition(partition)
                                .setAnchor(Anchor.ANCHOR_LATEST));
            }
            assertThat(cluster().stubs().log(broker).listOffsets(latest.build()).getResultsList())
                    .extracting(OffsetResult::hasError, result -> result.getPosition().getOffset())
                    .containsOnly(tuple(false, 3L));
        }
        assertThat(consumeAtNode1(topic)).isEqualTo(NODES * NODES);
        assertThat(metricOfNode1("taffrail_produce_forwarded_bytes_total")).isGreaterThan(written);
        assertThat(metricOfNode1(FORWARDED)).isGreaterThan(fetched);
    }

    @Test
    default void aBrokerServesReadersFromItsOwnFollower() throws Exception {
        String topic = cluster().createTopic("nearby", 0);
        String value = "x".repeat(500_000);
        String fromFile = "taffrail_entries_sent_bytes_total{way=\"file\"}";
        assertThat(append(0, topic, 0, value)).isZero();
        double forwarded = metricOfNode1(FORWARDED);
        double served = metricOfNode1("taffrail_fetch_follower_bytes_total");
        double sent = metricOfNode1(fromFile);

        assertThat(cluster().stubs().log(1).read(readOf(topic, 0)).getRecordsCount()).isOne();
        assertThat(consumeAtNode1(topic)).isOne();
        try (TaffrailClient client =
                TaffrailClient.connect(
                        ClientSettings.of(cluster().processes().bootstrap()).withRack("zone-1"))) {
            var consumer = client.newConsumer();
            // The client turns to the leader if its first connection is slow.
            Deadline.await(
                    "the follower sends from its file",
                    () -> {
                        consumer.assign(
                                io.taffrail.client.PartitionRef.of(topic, 0), StartFrom.earliest());
                        assertThat(consumer.poll(Duration.ofSeconds(60))).hasSize(1);
                        return metricOfNode1(fromFile) - sent > value.length();
                    });
        }

        assertThat(metricOfNode1(FORWARDED)).isEqualTo(forwarded);
        assertThat(metricOfNode1("taffrail_fetch_follower_bytes_total") - served)
                .isGreaterThan(3.0 * value.length());
    }

    private double metricOfNode1(String name) throws IOException {
        return cluster().processes().node(1).process().metric(name);
    }

    /** Reads a topic to its end with Consume. Returns the number of records. */
    private int consumeAtNode1(String topic) {
        ConsumeRequest.Builder request = ConsumeRequest.newBuilder();
        request.getOpenBuilder().getReaderBuilder().setTopic(topic).setUntilEnd(true);
        var responses =
                ClientCalls.blockingServerStreamingCall(
                        cluster().stubs().channel(1),
                        GroupServiceGrpc.getConsumeMethod(),
                        CallOptions.DEFAULT,
                        request.build());
        int records = 0;
        while (responses.hasNext()) {
            records += responses.next().getRecordsCount();
        }
        return records;
    }

    @Test
    default void followersGetLargeEntriesFromTheLeadersFile() throws Exception {
        String topic = cluster().createTopic("from-file", 0);
        String metric = "taffrail_entries_sent_bytes_total{way=\"file\"}";
        double before = cluster().processes().node(0).process().metric(metric);
        String value = "x".repeat(500_000);

        assertThat(append(1, topic, 0, value)).isZero();

        assertThat(cluster().processes().node(0).process().metric(metric) - before)
                .isGreaterThan(value.length());
    }

    /** Returns the offset of the record. */
    private long append(int broker, String topic, int partition, String value) {
        NewRecord.Builder record = NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
        AppendRequest request =
                AppendRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .addRecords(record)
                        .build();
        return cluster().stubs().log(broker).append(request).getPlaces(0).getOffset();
    }

    private static ReadRequest readOf(String topic, int partition) {
        return ReadRequest.newBuilder().setTopic(topic).setPartition(partition).build();
    }

    @Test
    default void anyBrokerDeletesRecordsAtTheLeaders() throws Exception {
        String topic = cluster().createTopic("trimmed", 0);
        DeleteRecordsRequest.Builder request = DeleteRecordsRequest.newBuilder();
        for (int partition = 0; partition < NODES; partition++) {
            assertThat(append(0, topic, partition, "a")).isZero();
            request.addTargets(
                    DeleteRecordsTarget.newBuilder()
                            .setPartition(
                                    PartitionRef.newBuilder()
                                            .setTopic(topic)
                                            .setPartition(partition)));
        }
        var results = cluster().stubs().admin(1).deleteRecords(request.build()).getResultsList();
        assertThat(results).hasSize(NODES);
        assertThat(results)
                .allSatisfy(result -> assertThat(result.getLogStartOffset()).isEqualTo(1));
    }

    @Test
    default void anyBrokerConnectsMembersWithTheirCoordinator() throws Exception {
        String topic = cluster().createTopic("consumed", 0);
        Membership terms = Membership.newBuilder().setGroupId("anywhere").addTopics(topic).build();
        try (TestMember first = TestMember.join(cluster().stubs().channel(0), terms);
                TestMember second = TestMember.join(cluster().stubs().channel(1), terms);
                TestMember third = TestMember.join(cluster().stubs().channel(2), terms)) {
            List<TestMember> members = List.of(first, second, third);
            TestMember.awaitOnePartitionEach(members);
            for (int broker = 0; broker < NODES; broker++) {
                CommitRequest commit =
                        CommitRequest.newBuilder()
                                .setGroupId("anywhere")
                                .addAllPositions(members.get(broker).owned().values())
                                .build();
                assertThat(cluster().stubs().groups(broker).commit(commit).getResultsList())
                        .containsExactly(Status.getDefaultInstance());
            }
            DescribeGroupRequest describe =
                    DescribeGroupRequest.newBuilder().setGroupId("anywhere").build();
            for (int broker = 0; broker < NODES; broker++) {
                DescribeGroupResponse group =
                        cluster().stubs().groups(broker).describeGroup(describe);
                assertThat(group.getGroup().getState()).isEqualTo(GroupState.GROUP_STATE_STABLE);
                assertThat(group.getPartitionsList()).allMatch(GroupPartition::hasLagRecords);
            }
            for (TestMember member : members) {
                member.leave();
            }
        }
    }

    @Test
    default void aClientThatWantsNoForwardingGetsTheLeadersAddress() throws Exception {
        String topic = cluster().createTopic("direct", 0);
        ReadRequest request =
                readOf(topic, 1).toBuilder().setRouting(Routing.ROUTING_DIRECT_ONLY).build();
        try {
            throw new AssertionError(cluster().stubs().log(0).read(request));
        } catch (StatusRuntimeException e) {
            LogFailure failure = StatusTranslator.fromException(e).orElseThrow(() -> e);
            assertThat(failure.error()).isEqualTo(LogError.NOT_LEADER);
            assertThat(failure.metadata())
                    .containsEntry("leader_id", "1")
                    .containsEntry(
                            "leader_address", cluster().processes().node(1).api().toString());
        }
    }
}
