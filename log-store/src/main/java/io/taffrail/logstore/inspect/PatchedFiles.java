// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Wraps a file system so that inspection can replay the journal without changing the disk. Writes
 * stay in memory if they differ from the file, and reads see them. Refuses all other changes. Not
 * thread-safe.
 */
final class PatchedFiles implements FileSystem {
    private record Patch(long position, ByteBuffer bytes) {
        long end() {
            return position + bytes.limit();
        }
    }

    private final FileSystem files;
    private final Map<Path, List<Patch>> patches = new HashMap<>();

    PatchedFiles(FileSystem files) {
        this.files = files;
    }

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        LogFile stored = files.open(file, OpenMode.READ);
        return mode == OpenMode.READ && !patches.containsKey(file)
                ? stored
                : new PatchedFile(file, stored);
    }

    @Override
    public long size(Path file) throws IOException {
        return patchedSize(file, files.size(file));
    }

    private long patchedSize(Path file, long storedBytes) {
        return patches.getOrDefault(file, List.of()).stream()
                .mapToLong(Patch::end)
                .reduce(storedBytes, Math::max);
    }

    private static IOException readOnly(Path path) {
        return new IOException(path + " is open for inspection only");
    }

    private final class PatchedFile implements LogFile {
        private final Path path;
        private final LogFile stored;

        PatchedFile(Path path, LogFile stored) {
            this.path = path;
            this.stored = stored;
        }

        @Override
        public void write(long position, ByteBuffer... sources) throws IOException {
            ByteBuffer bytes =
                    ByteBuffer.allocate(Stream.of(sources).mapToInt(ByteBuffer::remaining).sum());
            Stream.of(sources).forEach(bytes::put);
            ByteBuffer present = ByteBuffer.allocate(bytes.capacity());
            stored.read(position, present);
            if (!bytes.flip().equals(present.flip())) {
                patches.computeIfAbsent(path, any -> new ArrayList<>())
                        .add(new Patch(position, bytes));
            }
        }

        @Override
        public int read(long position, ByteBuffer target) throws IOException {
            int count = (int) Math.max(0, Math.min(target.remaining(), size() - position));
            ByteBuffer bytes = ByteBuffer.allocate(count);
            stored.read(position, bytes);
            for (Patch patch : patches.getOrDefault(path, List.of())) {
                long from = Math.max(position, patch.position);
                long end = Math.min(position + count, patch.end());
                if (from < end) {
                    bytes.put(
                            (int) (from - position),
                            patch.bytes,
                            (int) (from - patch.position),
                            (int) (end - from));
                }
            }
            target.put(bytes.clear());
            return count;
        }

        @Override
        public long transferTo(long position, long count, WritableByteChannel target)
                throws IOException {
            throw readOnly(path);
        }

        @Override
        public void force() {}

        @Override
        public void truncate(long size) throws IOException {
            throw readOnly(path);
        }

        @Override
        public long size() throws IOException {
            return patchedSize(path, stored.size());
        }

        @Override
        public void close() throws IOException {
            stored.close();
        }
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return files.isDirectory(path);
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        return files.usableBytes(path);
    }

    @Override
    public long totalBytes(Path path) throws IOException {
        return files.totalBytes(path);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        throw readOnly(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        throw readOnly(from);
    }

    @Override
    public void delete(Path path) throws IOException {
        throw readOnly(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        throw readOnly(directory);
    }
}
