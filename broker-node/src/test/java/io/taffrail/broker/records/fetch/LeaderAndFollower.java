// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.testsupport.TestImages;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base of tests with a partition of the topic "a" that is led there and followed here. */
abstract class LeaderAndFollower {
    FetchFixture there;
    FetchFixture here;
    FakePartitionLeader leader;
    FakePartitionLeader follower;

    @BeforeEach
    void start(@TempDir Path directory) {
        there = new FetchFixture(directory.resolve("there"));
        here = new FetchFixture(directory.resolve("here"));
        leader = there.lead("a");
        follower = here.follow(leader);
        here.partitions().put("a", 0, there.asSeenElsewhere(leader));
        here.cluster().apply(TestImages.topic("a", leader.partition().topicId(), 1, 3));
    }

    @AfterEach
    void stop() {
        here.close();
        there.close();
    }
}
