// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.testsupport.ForwardingFileSystem;
import io.taffrail.testsupport.ForwardingLogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * File system whose reads or writes of chosen files hang until a test releases them. Thread-safe.
 */
public final class HangingFiles extends ForwardingFileSystem {
    /** Kind of access that hangs. */
    public enum Access {
        READ,
        WRITE
    }

    private record Hang(
            Access access,
            String pathPart,
            CompletableFuture<Void> met,
            CompletableFuture<Void> released) {}

    private final List<Hang> hangs = new CopyOnWriteArrayList<>();

    public HangingFiles(FileSystem disk) {
        super(disk);
    }

    /**
     * Lets accesses hang whose path contains {@code pathPart}. Completes when the first one does.
     */
    public CompletableFuture<Void> hang(Access access, String pathPart) {
        Hang hang =
                new Hang(access, pathPart, new CompletableFuture<>(), new CompletableFuture<>());
        hangs.add(hang);
        return hang.met().orTimeout(30, TimeUnit.SECONDS);
    }

    /** Lets all accesses continue and succeed. */
    public void release() {
        hangs.forEach(hang -> hang.released().complete(null));
    }

    private void before(Access access, Path path) {
        for (Hang hang : hangs) {
            if (hang.access() == access && path.toString().contains(hang.pathPart())) {
                hang.met().complete(null);
                hang.released().join();
            }
        }
    }

    @Override
    public LogFile open(Path path, OpenMode mode) throws IOException {
        return new ForwardingLogFile(super.open(path, mode)) {
            @Override
            public void write(long position, ByteBuffer... sources) throws IOException {
                before(Access.WRITE, path);
                super.write(position, sources);
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                before(Access.READ, path);
                return super.read(position, target);
            }

            @Override
            public long transferTo(long position, long count, WritableByteChannel target)
                    throws IOException {
                before(Access.READ, path);
                return super.transferTo(position, count, target);
            }

            @Override
            public void force() throws IOException {
                before(Access.WRITE, path);
                super.force();
            }

            @Override
            public void truncate(long size) throws IOException {
                before(Access.WRITE, path);
                super.truncate(size);
            }
        };
    }
}
