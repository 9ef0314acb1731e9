// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.SimulatedMachine;
import io.taffrail.broker.testing.TestReplicas;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests replicas on a broker that has no file descriptors left for some of its files. */
class TooManyOpenFilesTest {
    private static final int BROKER = 3;
    private static final TopicId TOPIC = new TopicId(7, 8);
    private static final MetadataVersion VERSION = new MetadataVersion(1, 10);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private DataDirectory directory;
    private ReplicaSupervisor replicas;

    @BeforeEach
    void start() throws IOException {
        directory =
                DataDirectory.open(
                        disk, Path.of("/data"), BROKER, new SimulatedMachine(), Clock.SYSTEM);
        replicas =
                new ReplicaSupervisor(
                        TestReplicas.environment(
                                BROKER,
                                directory.directoryId(),
                                TestReplicas.NO_FAULTS,
                                Runnable::run),
                        TestReplicas.logs(
                                disk,
                                Clock.SYSTEM,
                                Runnable::run,
                                new DiskReserve(disk, directory.path(), Clock.SYSTEM, 0),
                                directory),
                        TopicDefaults.BUILT_IN);
    }

    @AfterEach
    void stop() throws IOException {
        replicas.close();
        directory.close();
    }

    @Test
    void opensOneLogLaterAndTakesTheOtherRolesAtOnce() throws IOException {
        disk.refuseDescriptors(path -> path.toString().contains("orders-0"));
        replicas.applyChanges(image(), changes());

        assertThat(replicas.leader(TOPIC, 0)).isEmpty();
        assertThat(replicas.leader(TOPIC, 1)).isPresent();
        assertThat(replicas.isComplete()).isFalse();
        replicas.complete();
        assertThat(replicas.isComplete()).isFalse();
        // After a restart the replica without a directory would count as lost (P4).
        assertThat(directory.appliedMetadata()).isNotEqualTo(VERSION);

        disk.refuseDescriptors(path -> false);
        replicas.complete();
        assertThat(replicas.leader(TOPIC, 0)).isPresent();
        assertThat(replicas.isComplete()).isTrue();
        assertThat(directory.appliedMetadata()).isEqualTo(VERSION);
    }

    @Test
    void recordsLaterWhichMetadataIsApplied() throws IOException {
        disk.refuseDescriptors(path -> !path.startsWith(directory.logsDirectory()));
        replicas.applyChanges(image(), changes());
        assertThat(replicas.isComplete()).isFalse();

        disk.refuseDescriptors(path -> false);
        replicas.complete();
        assertThat(replicas.isComplete()).isTrue();
        assertThat(replicas.counts().leading()).isEqualTo(2);
        assertThat(directory.appliedMetadata()).isEqualTo(VERSION);
    }

    @Test
    void forgetsALogThatWasDeletedBeforeItCouldBeOpened() throws IOException {
        disk.refuseDescriptors(path -> path.toString().contains("orders-0"));
        replicas.applyChanges(image(), changes());
        disk.refuseDescriptors(path -> false);
        MetadataVersion later = new MetadataVersion(1, 11);
        replicas.applyChanges(
                MetadataImage.EMPTY.at(later), List.of(new MetadataChange.TopicDeleted(TOPIC)));

        replicas.complete();
        assertThat(replicas.isComplete()).isTrue();
        assertThat(replicas.counts().all()).isZero();
        assertThat(directory.appliedMetadata()).isEqualTo(later);
    }

    @Test
    void setsALogAsideWithoutAFileDescriptorAndFindsItAgain() throws IOException {
        replicas.applyChanges(image(), changes());
        disk.refuseDescriptors(path -> true);
        MetadataChange away = new MetadataChange.PartitionChanged(partition(0, BROKER + 1));
        replicas.applyChanges(image().apply(away), List.of(away));
        assertThat(replicas.counts().all()).isEqualTo(1);
        assertThat(directory.strays()).hasSize(1);

        MetadataChange back = new MetadataChange.PartitionChanged(partition(0));
        replicas.applyChanges(image(), List.of(back));
        assertThat(replicas.isComplete()).isFalse();
        disk.refuseDescriptors(path -> false);
        replicas.complete();
        assertThat(replicas.counts().leading()).isEqualTo(2);
        assertThat(directory.strays()).isEmpty();
    }

    private MetadataImage image() {
        MetadataImage image = MetadataImage.EMPTY;
        for (MetadataChange change : changes()) {
            image = image.apply(change);
        }
        return image.at(VERSION);
    }

    private List<MetadataChange> changes() {
        return List.of(
                new MetadataChange.TopicChanged(
                        new TopicEntry(
                                TOPIC, "orders", new TreeMap<>(), PartitionerType.MURMUR2, 2)),
                new MetadataChange.PartitionChanged(partition(0)),
                new MetadataChange.PartitionChanged(partition(1)));
    }

    private PartitionEntry partition(int number) {
        return partition(number, BROKER);
    }

    private PartitionEntry partition(int number, int broker) {
        return new PartitionEntry(
                TOPIC,
                number,
                List.of(
                        new ReplicaEntry(
                                broker, directory.directoryId(), true, ReplicaFault.NONE, 9)),
                OptionalInt.of(broker),
                0,
                0,
                List.of(broker),
                List.of(),
                List.of(),
                1,
                false,
                List.of(),
                List.of());
    }
}
