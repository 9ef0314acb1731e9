// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.UploadedLog.Written;
import io.taffrail.tier.bucket.PartitionCheck;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.read.TieredLogReader;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that damage in a store or on a disk never becomes a wrong record or a gap (S12). */
class StoreDamageTest {
    private final UploadedLog uploaded = new UploadedLog(1, 1 << 10);

    StoreDamageTest() throws IOException {
        for (int i = 0; i < 20; i++) {
            uploaded.appendAnything();
        }
        uploaded.upload();
    }

    @Test
    void everyFlippedBitIsFoundByVerifyAndNoneReachesAReader() throws IOException {
        assertThat(uploaded.store.keys()).hasSizeGreaterThan(2);
        for (ObjectStore.Listed object : uploaded.store.list("", "")) {
            for (long position = 0; position < object.bytes(); position++) {
                SimulatedStore damaged = uploaded.store.snapshot();
                damaged.flipBit(object.key(), position);
                assertThat(PartitionCheck.run(damaged, uploaded.tier, 0).findings())
                        .as("%s at %d", object.key(), position)
                        .isNotEmpty();
                readsAPrefixOrAll(damaged);
            }
        }
    }

    @Test
    void everyMissingObjectIsFoundByVerifyAndBySweep() throws IOException {
        for (String key : uploaded.store.keys()) {
            SimulatedStore damaged = uploaded.store.snapshot();
            damaged.delete(key);
            assertThat(PartitionCheck.run(damaged, uploaded.tier, 0).findings()).as(key).hasSize(1);
            assertThat(
                            Sweeps.run(
                                    new PartitionObjects(damaged, 0),
                                    uploaded.tier,
                                    uploaded.manifest))
                    .map(ObjectKey::toString)
                    .containsExactly(key);
            assertThat(readsAPrefixOrAll(damaged)).as("all records without " + key).isFalse();
        }
    }

    /** Returns whether the reader got all records. If not, it must have got an error. */
    private boolean readsAPrefixOrAll(ObjectStore store) throws IOException {
        PartitionObjects objects = new PartitionObjects(store, 0);
        List<Written> found = new ArrayList<>();
        try {
            uploaded.read(
                    new TieredLogReader(
                            uploaded.newCache(), objects, objects.manifest(uploaded.pointer), true),
                    0,
                    found);
            assertThat(found).isEqualTo(uploaded.expected(true));
            return true;
        } catch (StoreException e) {
            assertThat(e.isOfObject()).isTrue();
            assertThat(found).isEqualTo(uploaded.expected(true).subList(0, found.size()));
            return false;
        }
    }

    @Test
    void damageInTransferIsNotTakenForDamageOfTheObject() throws IOException {
        uploaded.store.damageShare(1);

        assertThatThrownBy(() -> uploaded.readAll(true))
                .isInstanceOfSatisfying(
                        StoreException.class,
                        e -> assertThat(e.kind()).isEqualTo(StoreException.Kind.UNAVAILABLE));

        uploaded.store.damageShare(0);
        assertThat(uploaded.readAll(true)).isEqualTo(uploaded.expected(true));
    }

    @Test
    void verifyFailsInsteadOfPassingWhileTheStoreIsDown() {
        uploaded.store.down(true);

        assertThatThrownBy(() -> PartitionCheck.run(uploaded.store, uploaded.tier, 0))
                .isInstanceOf(StoreException.class);
    }

    @Test
    void anotherManifestUnderTheSameKeyIsRefused() throws IOException {
        String key = ObjectKey.of(uploaded.manifest).toString();
        uploaded.store.put(
                key,
                ObjectContent.of(
                        ManifestFormat.encode(
                                uploaded.manifest.toBuilder().setLogStartOffset(3).build())));

        assertThatThrownBy(() -> uploaded.objects.manifest(uploaded.pointer))
                .hasMessageContaining(key)
                .hasMessageContaining("checksum");
    }

    @Test
    void damagedSegmentIsReportedAndNotUploaded() throws IOException {
        UploadedLog other = new UploadedLog(2, 1 << 10);
        while (other.log.segmentCount() < 2) {
            other.append(20);
        }
        Path segment =
                other.disk.list(other.log.directory()).stream()
                        .filter(file -> file.toString().endsWith(".log"))
                        .findFirst()
                        .orElseThrow();
        try (LogFile file = other.disk.open(segment, FileSystem.OpenMode.READ_WRITE)) {
            file.write(
                    RecordBatchLayout.HEADER_BYTES + 3, ByteBuffer.wrap("damage".getBytes(UTF_8)));
        }

        assertThatThrownBy(other::upload).isInstanceOf(DamagedFileException.class);

        assertThat(other.log.damage()).isNotEmpty();
        assertThat(other.store.keys()).isEmpty();
    }
}
