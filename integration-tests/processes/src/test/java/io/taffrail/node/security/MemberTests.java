// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.Membership;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.node.groups.TestMember;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that the members of groups belong to their principals (G17). */
public abstract class MemberTests {
    private final SecuredNode node;

    MemberTests(SecuredNode node) {
        this.node = node;
    }

    @Test
    void aPrincipalUsesNeitherTheIdNorTheGrantOfAnother() throws Exception {
        node.createTopics("bound");
        node.allow("token:bound-* read topic:bound", "token:bound-* read group:bound");
        ManagedChannel own = node.channel(node.token("bound-a"));
        ManagedChannel other = node.channel(node.token("bound-b"));
        Membership terms =
                Membership.newBuilder()
                        .setGroupId("bound")
                        .addTopics("bound")
                        .setMemberId("~" + UUID.randomUUID())
                        .build();
        try (TestMember owner = TestMember.join(own, terms)) {
            owner.awaitPartitions(owned -> owned.containsKey(0));

            assertThat(
                            TestMember.join(other, terms)
                                    .awaitRefusal()
                                    .flatMap(StatusTranslator::fromException)
                                    .map(LogFailure::error))
                    .contains(LogError.MEMBER_EXISTS);
            assertThat(commit(other, owner.owned().get(0))).isEqualTo("GRANT_LOST");

            assertThat(commit(own, owner.owned().get(0))).isEqualTo("OK");
            owner.leave();
        }
    }

    private static String commit(ManagedChannel channel, GroupPosition position) {
        CommitRequest request =
                CommitRequest.newBuilder().setGroupId("bound").addPositions(position).build();
        return StatusTranslator.reason(
                GroupServiceGrpc.newBlockingStub(channel).commit(request).getResults(0));
    }
}
