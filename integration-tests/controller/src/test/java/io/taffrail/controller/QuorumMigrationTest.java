// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.FeatureLevel;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the migration on real Raft, and which controllers it closes to older builds (P31). */
@Tag("processes")
class QuorumMigrationTest {
    @TempDir private Path folder;

    @ParameterizedTest
    @ValueSource(ints = {8, 20_000})
    void aMajorityMigratesAndALateControllerFollows(int snapshotEvery) throws Exception {
        try (TestQuorum quorum = new TestQuorum(folder, 1, 2, 3)) {
            quorum.snapshotEvery(snapshotEvery);
            quorum.formedAt(FeatureLevel.SERVED - 1);
            quorum.startAll();
            quorum.awaitReady();
            quorum.stop(3);
            for (int i = 0; i < 40; i++) {
                quorum.allocate();
            }
            quorum.stop(1); // a new term closes the segment, so that a snapshot can replace it
            quorum.start(1);
            for (int i = 0; i < 40; i++) {
                quorum.allocate();
            }

            quorum.start(3);
            quorum.awaitEqual();

            for (TestQuorum.Running each : quorum.all()) {
                assertThat(each.node.image().featureLevel()).isEqualTo(FeatureLevel.SERVED);
                assertThat(each.home.format()).isEqualTo(FeatureLevel.MIGRATION);
            }
        }
    }

    @Test
    void aClusterOfTheLatestReleaseStaysOpenToIt() throws Exception {
        try (TestQuorum quorum = new TestQuorum(folder, 1, 2, 3)) {
            quorum.formedAt(FeatureLevel.SERVED);
            quorum.startAll();
            quorum.allocate();
            quorum.awaitEqual();

            for (TestQuorum.Running each : quorum.all()) {
                assertThat(each.node.image().featureLevel()).isEqualTo(FeatureLevel.SERVED);
                assertThat(each.home.format()).isLessThan(FeatureLevel.MIGRATION);
            }
        }
    }
}
