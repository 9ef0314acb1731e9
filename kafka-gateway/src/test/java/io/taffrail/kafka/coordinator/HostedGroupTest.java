// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.Writer;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.group.ClassicJoinRequest;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HostedGroupTest {
    @Test
    void aPrincipalWithoutMembersDoesNotRenewTheLease() {
        HostedGroup group = new HostedGroup("billing");
        GatewayCaller staying =
                new GatewayCaller(Optional.empty(), null, Optional::empty, Runnable::run);
        group.admitted.put("token:gone", staying.on(Runnable::run));
        group.admitted.put(staying.principal(), staying);
        ClassicJoinRequest terms =
                new ClassicJoinRequest(
                        "client",
                        "host:1",
                        10_000,
                        10_000,
                        "consumer",
                        List.of(new ClassicJoinRequest.Protocol("range", ByteString.EMPTY)),
                        false,
                        false);
        group.classic.join(
                0,
                new KafkaMemberIdentity("", Optional.empty(), staying.principal()),
                terms,
                "a",
                answer -> {});

        assertThat(List.of(group.nextCaller(), group.nextCaller())).containsOnly(staying);
    }

    @Test
    void commitsShareOneWaitForEachLapseOfTheLease() {
        HostedGroup hosted = new HostedGroup("g");
        hosted.lease = 1;
        for (long endMs : new long[] {6_000, 100_000}) {
            hosted.leaseEndMs = endMs;
            long noticedMs = endMs + 60_000;

            assertThat(hosted.holdsBackCommits(endMs - 1)).isFalse();
            assertThat(hosted.holdsBackCommits(noticedMs)).isTrue();
            assertThat(hosted.holdsBackCommits(noticedMs + HostedGroup.PATIENCE_MS - 1)).isTrue();
            assertThat(hosted.holdsBackCommits(noticedMs + HostedGroup.PATIENCE_MS)).isFalse();
        }
    }

    @Test
    void aProducerOfAnotherUserCommitsForAMemberThatWaitsForItsAssignment() {
        HostedGroup group = new HostedGroup("billing");
        ClassicJoinRequest terms =
                new ClassicJoinRequest(
                        "client",
                        "host:1",
                        10_000,
                        10_000,
                        "consumer",
                        List.of(new ClassicJoinRequest.Protocol("range", ByteString.EMPTY)),
                        false,
                        false);
        group.classic.join(
                0,
                new KafkaMemberIdentity("", Optional.empty(), "reader"),
                terms,
                "a",
                answer -> {});
        group.classic.tick(5_000);
        KafkaMemberIdentity reader = new KafkaMemberIdentity("a", Optional.empty(), "reader");
        KafkaMemberIdentity writer = new KafkaMemberIdentity("a", Optional.empty(), "writer");
        Optional<Writer> transaction = Optional.of(Writer.getDefaultInstance());

        assertThat(
                        Stream.of(
                                        new KafkaOffsetCommit(
                                                "billing", reader, 1, List.of(), Optional.empty()),
                                        new KafkaOffsetCommit(
                                                "billing", writer, 1, List.of(), Optional.empty()),
                                        new KafkaOffsetCommit(
                                                "billing", writer, 1, List.of(), transaction),
                                        new KafkaOffsetCommit(
                                                "billing", writer, 0, List.of(), transaction))
                                .map(commit -> commit.verdictIn(group.members(), 5_000)))
                .containsExactly(
                        KafkaGroupError.REBALANCE_IN_PROGRESS,
                        KafkaGroupError.UNKNOWN_MEMBER_ID,
                        KafkaGroupError.NONE,
                        KafkaGroupError.ILLEGAL_GENERATION);
    }
}
