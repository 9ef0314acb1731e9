// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.cluster.DirectoryId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class QuorumConfigurationTest {
    private static final RaftPeerName STAYS = new RaftPeerName(1, new DirectoryId(new UUID(1, 1)));
    private static final RaftPeerName LEAVES = new RaftPeerName(2, new DirectoryId(new UUID(1, 2)));
    private static final QuorumConfiguration ON_ITS_WAY =
            new QuorumConfiguration(7, List.of(STAYS, LEAVES));

    @Test
    void onlyWhatFollowsTheChangeProvesIt() {
        assertThat(at(8, STAYS).provesRemoval(LEAVES, ON_ITS_WAY)).isTrue();
        assertThat(at(8, STAYS, LEAVES).provesRemoval(LEAVES, ON_ITS_WAY)).isFalse();
        assertThat(at(8).provesRemoval(LEAVES, ON_ITS_WAY)).as("it knows of none").isFalse();
    }

    /** A member that lags may still have a configuration from before the controller was added. */
    @Test
    void anEarlierConfigurationProvesNothing() {
        assertThat(at(6, STAYS).provesRemoval(LEAVES, ON_ITS_WAY)).isFalse();
        assertThat(at(7, STAYS).provesRemoval(LEAVES, ON_ITS_WAY)).isFalse();
    }

    private static QuorumConfiguration at(long index, RaftPeerName... members) {
        return new QuorumConfiguration(index, List.of(members));
    }
}
