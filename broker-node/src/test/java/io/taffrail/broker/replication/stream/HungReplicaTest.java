// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import static io.taffrail.broker.replication.stream.ReplicationFixture.EPOCH;
import static io.taffrail.broker.replication.stream.ReplicationFixture.awaitAcknowledged;
import static io.taffrail.broker.replication.stream.ReplicationFixture.awaitEqual;
import static io.taffrail.broker.replication.stream.ReplicationFixture.partition;

import io.taffrail.broker.testing.HangingFiles;
import io.taffrail.testsupport.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Future;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests two partitions on one replication stream while the log of one hangs. */
class HungReplicaTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final int CREDIT_BYTES = 200_000;

    @ParameterizedTest
    @CsvSource({"WRITE, follower/orders-0", "READ, leader/orders-0"})
    void aHungLogDelaysNoOtherPartitionOfItsStream(HangingFiles.Access access, String directory)
            throws Exception {
        HangingFiles files = new HangingFiles(new SimulatedDisk(1));
        try (ReplicationFixture fixture =
                new ReplicationFixture(
                        files,
                        Path.of("/"),
                        new FetcherLimits(CREDIT_BYTES, CREDIT_BYTES, LONG, LONG, LONG))) {
            LogSource hung = fixture.lead(partition(0));
            LogSource sound = fixture.lead(partition(1));
            LogTarget copy = fixture.follow(partition(0));
            fixture.follow(partition(1));
            Logs.append(hung.log(), EPOCH, 1_000, 0);
            awaitAcknowledged(hung);
            try {
                Future<?> hangs = files.hang(access, directory);
                Logs.append(hung.log(), EPOCH, 1_000, 0);
                hangs.get();
                for (int i = 0; i < 20; i++) {
                    Logs.append(hung.log(), EPOCH, CREDIT_BYTES / 4, i);
                    Logs.append(sound.log(), EPOCH, CREDIT_BYTES / 4, i);
                }

                awaitAcknowledged(sound);
            } finally {
                files.release();
            }
            awaitEqual(hung, copy);
        }
    }
}
