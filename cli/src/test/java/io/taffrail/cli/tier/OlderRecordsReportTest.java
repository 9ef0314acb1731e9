// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.cli.Cli;
import io.taffrail.model.TopicId;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code tier list} and {@code tier verify} on a store with a manifest from before a trim.
 */
class OlderRecordsReportTest {
    private static final TopicTier TIER =
            TopicTier.fresh(new TopicId(1, 1), TierId.derivedFrom("orders"));

    @TempDir private Path store;
    private String older;

    @BeforeEach
    void storeTenRecords() throws IOException {
        TierNode.Builder object = TierNode.newBuilder().setName(TierTranslator.toProto(name(1)));
        object.getExtentBuilder().setEndOffset(10).setBytes(90);
        object.getIndexBuilder().setPosition(90).setBytes(10);
        write(ObjectKey.of(0, object.build()), new byte[100]);
        older = write(manifest(2).addNodes(object)).toString();
    }

    private static ObjectName name(long counter) {
        return new ObjectName(TIER.tierId(), 0, counter);
    }

    private static TierManifest.Builder manifest(long counter) {
        TierManifest.Builder manifest =
                ManifestFormat.empty(0).toBuilder().setName(TierTranslator.toProto(name(counter)));
        manifest.getEndBuilder().setOffset(10);
        manifest.getTopicBuilder()
                .setName("orders")
                .setPlace(TierTranslator.toProto(TIER))
                .setPartitionCount(1);
        return manifest;
    }

    private ObjectKey write(TierManifest.Builder manifest) throws IOException {
        ObjectKey key = ObjectKey.of(manifest.build());
        write(key, ManifestFormat.encode(manifest.build()));
        return key;
    }

    private void write(ObjectKey key, byte[] bytes) throws IOException {
        Path file = store.resolve(key.toString());
        Files.createDirectories(file.getParent());
        Files.write(file, bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"list", "verify"})
    void commandNamesTheOffsetsThatARestoreLeavesOut(String command) throws IOException {
        write(manifest(3).setLogStartOffset(10));

        Cli.Result result = Cli.run("tier", command, store);

        assertThat(result.exitCode()).isZero();
        assertThat(result.err())
                .contains("topic orders, partition 0", "offsets 0 to 9", older, "copy the store");
        assertThat(Cli.run("tier", command, "-o", "json", store).out())
                .contains(
                        "\"olderManifests\":[{\"partition\":0,\"fromOffset\":\"0\",\"endOffset\":\"10\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"list", "verify"})
    void commandIsSilentWhileALeaderMayBeDeletingThem(String command) throws IOException {
        write(manifest(3).setLogStartOffset(10).setWriteTimeMs(System.currentTimeMillis()));

        Cli.Result result = Cli.run("tier", command, store);

        assertThat(result.exitCode()).isZero();
        assertThat(result.out() + result.err()).doesNotContain("older");
    }
}
