// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.TopicId;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests that replicas with records are placed by free space. */
class PlacementDiskBudgetTest {
    @Test
    void aSmallDiskKeepsItsFreeShareWhileOthersHaveRoom() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            Layout layout = new Layout(5, 1);
            TopicId topic = layout.create(5 + random.nextInt(15), 2, any -> random.nextInt(100));
            int room = random.nextInt(150);
            layout.disks.put(0, new MeasuredSizes.Disk(1_000, 150 + 200 + room, 200));
            long before = layout.bytes()[0];

            if (seed % 2 == 0) {
                layout.resize(topic, 3 + random.nextInt(2));
            } else {
                layout.drain(4);
            }

            assertThat(layout.bytes()[0] - before).as("seed %d", seed).isLessThanOrEqualTo(room);
        }
    }

    @Test
    void aHigherFactorHasAPlanOnlyIfAllReplicasFit() {
        Layout layout = new Layout(1, 1);
        TopicId topic = layout.create(4, 1, any -> 100);
        layout.addBrokers(1);
        layout.disks.put(1, new MeasuredSizes.Disk(1_000, 499));
        assertThat(
                        ReplicationFactorPlan.of(
                                layout.image,
                                new MeasuredSizes(layout.sizes, layout.disks),
                                layout.image.topic(topic).orElseThrow(),
                                2,
                                10))
                .isEmpty();

        layout.disks.put(1, new MeasuredSizes.Disk(1_000, 500));
        layout.resize(topic, 2);
        assertThat(layout.bytes()).containsExactly(400, 400);
    }
}
