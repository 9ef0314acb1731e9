// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.util.MD5FileUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repair of the {@code .md5} files that Ratis keeps beside snapshots. If one is malformed, even
 * that of an old snapshot, Ratis answers that there is no snapshot. They can be computed again,
 * because a {@link SnapshotFile} has its own checksum.
 */
final class SnapshotDigests {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotDigests.class);

    private SnapshotDigests() {}

    /**
     * Writes the files again that are missing, malformed or wrong.
     *
     * @throws DamagedSnapshotException if the newest snapshot is damaged. Nothing is changed then
     */
    static void repair(Path folder) throws IOException {
        var newest = StoppedControllerState.newestSnapshot(folder);
        for (Path snapshot : StoppedControllerState.snapshots(folder)) {
            if (!hasItsDigest(snapshot)) {
                SnapshotFile.read(newest.orElseThrow());
                LOG.warn(
                        "the file {}.md5 is missing or does not match; writing it again", snapshot);
                MD5FileUtil.computeAndSaveMd5ForFile(snapshot.toFile());
            }
        }
    }

    private static boolean hasItsDigest(Path snapshot) throws IOException {
        MD5Hash actual = MD5FileUtil.computeMd5ForFile(snapshot.toFile());
        try {
            return actual.equals(MD5FileUtil.readStoredMd5ForFile(snapshot.toFile()));
        } catch (IOException | RuntimeException malformed) {
            return false;
        }
    }
}
