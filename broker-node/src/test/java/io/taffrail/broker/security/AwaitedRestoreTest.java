// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.UserChange;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.TierChange;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that a client gets no final refusal for what a restore has yet to create (B25). */
class AwaitedRestoreTest {
    private static final AwaitedRestore WITH_BACKUPS = new AwaitedRestore(true);
    private static final MetadataChange BEGUN = origin(OptionalLong.empty());
    private static final MetadataChange CREATED = origin(OptionalLong.of(2));
    private static final MetadataChange USER = user();
    private static final MetadataChange RULE =
            new MetadataChange.AccessChanged(
                    AccessChange.add(AccessRule.parse("*", "read", "topic:t")));
    private static final MetadataChange TOPIC =
            new MetadataChange.TopicChanged(SampleCluster.topic("t", 1, Map.of()));

    private static MetadataChange origin(OptionalLong createdMs) {
        return new MetadataChange.TierChanged(
                new TierChange.BackupChanged(
                        new BackupChange.Origin(
                                new BackupPoint(new UUID(1, 1), 1, 1),
                                100,
                                false,
                                createdMs,
                                false)));
    }

    private static MetadataChange user() {
        byte[] key = new byte[ScramVariant.SCRAM_SHA_256.keyBytes()];
        ScramPasswordVerifier verifier =
                ScramPasswordVerifier.of(ScramVariant.SCRAM_SHA_256, 4_096, new byte[1], key, key)
                        .withSecret(new byte[1]);
        return new MetadataChange.AccessChanged(
                AccessChange.of(UserChange.set("ada", List.of(verifier))));
    }

    private static MetadataImage after(MetadataChange... changes) {
        MetadataImage image = MetadataImage.EMPTY;
        for (MetadataChange change : changes) {
            image = image.apply(change);
        }
        return image;
    }

    @Test
    void usersAreAwaitedUntilTheRestoreHasCreatedThem() {
        assertThat(WITH_BACKUPS.ofUsers(after())).isPresent();
        assertThat(WITH_BACKUPS.ofUsers(after(BEGUN))).isPresent();
        assertThat(WITH_BACKUPS.ofUsers(after(BEGUN, USER))).isEmpty();
    }

    @Test
    void rulesAreAwaitedUntilTheFirstTopicBecauseTheyComeInSeveralChanges() {
        assertThat(WITH_BACKUPS.ofRules(after())).isPresent();
        assertThat(WITH_BACKUPS.ofRules(after(BEGUN, USER))).isPresent();
        assertThat(WITH_BACKUPS.ofRules(after(BEGUN, USER, RULE))).isPresent();
        assertThat(WITH_BACKUPS.ofRules(after(BEGUN, USER, RULE, TOPIC))).isEmpty();
    }

    @Test
    void aRestoredClusterWithoutTopicsAwaitsNothing() {
        assertThat(WITH_BACKUPS.ofUsers(after(CREATED))).isEmpty();
        assertThat(WITH_BACKUPS.ofRules(after(CREATED))).isEmpty();
    }

    @Test
    void aClusterThatIsInUseOrTakesNoBackupsAwaitsNothing() {
        assertThat(WITH_BACKUPS.ofUsers(after(RULE))).isEmpty();
        assertThat(WITH_BACKUPS.ofRules(after(RULE))).isEmpty();
        assertThat(WITH_BACKUPS.ofRules(after(TOPIC))).isEmpty();
        assertThat(new AwaitedRestore(false).ofRules(after())).isEmpty();
    }
}
