// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.testsupport.ForwardingFileSystem;
import io.taffrail.testsupport.ForwardingLogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * File system on which each fsync takes longer by a fixed time, as on a disk without a write cache
 * that survives a power failure.
 */
public final class SlowForceFileSystem extends ForwardingFileSystem {
    private final long delayNanos;

    public SlowForceFileSystem(FileSystem disk, Duration delay) {
        super(disk);
        this.delayNanos = delay.toNanos();
    }

    private void delay() {
        delay(delayNanos);
    }

    static void delay(long nanos) {
        long end = System.nanoTime() + nanos;
        for (long left = nanos; left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        return new SlowForceFile(super.open(file, mode));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        super.syncDirectory(directory);
        delay();
    }

    private final class SlowForceFile extends ForwardingLogFile {

        SlowForceFile(LogFile file) {
            super(file);
        }

        @Override
        public void force() throws IOException {
            super.force();
            delay();
        }
    }
}
