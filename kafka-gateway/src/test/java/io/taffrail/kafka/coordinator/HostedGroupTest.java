// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.group.Identity;
import io.taffrail.kafka.group.Terms;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HostedGroupTest {
    @Test
    void aPrincipalWithoutMembersDoesNotRenewTheLease() {
        HostedGroup group = new HostedGroup("billing");
        Caller staying = new Caller(Optional.empty(), null, Optional::empty, Runnable::run);
        group.admitted.put("token:gone", staying.on(Runnable::run));
        group.admitted.put(staying.principal(), staying);
        Terms terms =
                new Terms(
                        "client",
                        "host:1",
                        10_000,
                        10_000,
                        "consumer",
                        List.of(new Terms.Protocol("range", ByteString.EMPTY)),
                        false,
                        false);
        group.members.join(
                0,
                new Identity("", Optional.empty(), staying.principal()),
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
}
