// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SpareFile;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reserves disk space in a file, which a controller frees for its Raft log when the disk is full.
 * Raft stops for good at its first failed write, and without Raft no topic can be deleted. The
 * space is freed in small steps, because another program may take each of them. Thread-safe;
 * methods block.
 */
public final class RaftDiskReserve {
    static final String FILE_NAME = "spare-raft";

    /** Room for a vote, a new segment of Raft's log, and the small files of the node. */
    static final long STEP_BYTES = 128 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(RaftDiskReserve.class);
    private static final int RESERVE_PARTS = 8;
    private static final long MOST_BYTES = 4 << 20;

    private final SpareFile file;
    private final long sizeBytes;

    public RaftDiskReserve(FileSystem files, Path directory, long reserveBytes) {
        this.file = new SpareFile(files, directory, FILE_NAME);
        this.sizeBytes = Math.min(MOST_BYTES, reserveBytes / RESERVE_PARTS);
    }

    /** Frees what the disk lacks for a write of so many bytes. */
    public void makeRoom(long bytes) {
        try {
            file.releaseUntil(bytes + STEP_BYTES, 0);
        } catch (IOException e) {
            LOG.warn("cannot free {} for the controllers' log: {}", FILE_NAME, e.toString());
        }
    }

    /**
     * Fills the file if there is room. On a full disk, spends up to half of it for writes that Raft
     * does not announce, such as a candidate's own vote. Call this regularly.
     */
    public void keep() {
        try {
            file.fill(sizeBytes);
            file.releaseUntil(STEP_BYTES, sizeBytes / 2);
        } catch (IOException e) {
            LOG.debug("cannot resize {}, so the next call tries again", FILE_NAME, e);
        }
    }
}
