// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotDigestsTest {
    @TempDir private Path folder;

    @ParameterizedTest
    @NullAndEmptySource
    @ValueSource(strings = {"malformed", "00000000000000000000000000000000 *snapshot.1_5"})
    void writesTheDigestOfEachSnapshotAgain(String content) throws IOException {
        for (String name : new String[] {"snapshot.1_5", "snapshot.1_9"}) {
            SnapshotFile.write(folder.resolve(name), new byte[] {1});
            if (content != null) {
                Files.writeString(folder.resolve(name + ".md5"), content);
            }
        }

        SnapshotDigests.repair(folder);

        assertThat(StoppedControllerState.snapshots(folder)).hasSize(2);
        for (Path each : StoppedControllerState.snapshots(folder)) {
            assertThat(MD5FileUtil.readStoredMd5ForFile(each.toFile()))
                    .isEqualTo(MD5FileUtil.computeMd5ForFile(each.toFile()));
        }
    }
}
