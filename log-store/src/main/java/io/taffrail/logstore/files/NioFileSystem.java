// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.files;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Real file system. If a thread is interrupted inside a {@link FileChannel}, the channel is closed
 * for all threads. So threads that use this class must never be interrupted. Stop them with a flag.
 */
public final class NioFileSystem implements FileSystem {
    /** Space that a full file system may still report as usable, but does not give to files. */
    private static final long FILE_SYSTEMS_OWN_BYTES = 1 << 20;

    private static final int JOINED_BYTES = 512 << 10;
    private static final int ALONE_BYTES = 16 << 10;

    /** Direct buffers of {@link #JOINED_BYTES}, enough for the threads that usually write. */
    private static final Queue<ByteBuffer> SPARE_BUFFERS =
            new ArrayBlockingQueue<>(Math.max(8, 2 * Runtime.getRuntime().availableProcessors()));

    private final SharedDirectorySyncs syncs = new SharedDirectorySyncs();

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        return new NioLogFile(
                open(
                        file,
                        switch (mode) {
                            case READ -> Set.of(READ);
                            case READ_WRITE -> Set.of(READ, WRITE);
                            case CREATE -> Set.of(READ, WRITE, CREATE);
                        }),
                file);
    }

    private static FileChannel open(Path path, Set<StandardOpenOption> options) throws IOException {
        try {
            return FileChannel.open(path, options, FileModes.atMost(FileModes.FILE, path));
        } catch (FileSystemException e) {
            throw translated(e, NioFileSystem::canOpenAnything);
        }
    }

    private static IOException translated(FileSystemException e, BooleanSupplier canOpenAnything) {
        if (saysFull(e.getReason())) {
            return new DiskFullException(e.getMessage(), e);
        }
        return isOutOfDescriptors(e, canOpenAnything)
                ? new TooManyOpenFilesException(e.getMessage(), e)
                : e;
    }

    /**
     * Returns whether a file could not be opened because no descriptor is left (EMFILE, ENFILE).
     * Java has no exception type for that. The system's message is in the language of the process.
     * If the message is not recognised, this tries to open another file, which fails too if no
     * descriptor is left.
     */
    static boolean isOutOfDescriptors(
            FileSystemException failure, BooleanSupplier canOpenAnything) {
        if (String.valueOf(failure.getReason()).startsWith("Too many open files")) {
            return true;
        }
        // Subclasses name other causes, such as a missing file.
        boolean unnamed = failure.getClass() == FileSystemException.class;
        return unnamed && !canOpenAnything.getAsBoolean();
    }

    private static boolean canOpenAnything() {
        try (FileChannel root = FileChannel.open(Path.of("/"), READ)) {
            return root.isOpen();
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        createDirectories(directory, FileModes.DIRECTORY);
    }

    @Override
    public void createPrivateDirectory(Path directory) throws IOException {
        createDirectories(directory, FileModes.PRIVATE_DIRECTORY);
    }

    @Override
    public boolean closeToOthers(Path path) {
        return FileModes.closeToOthers(path);
    }

    private static void createDirectories(Path directory, String mode) throws IOException {
        try {
            Files.createDirectories(directory, FileModes.atMost(mode, directory));
        } catch (FileSystemException e) {
            throw translated(e, () -> true);
        }
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (FileSystemException e) {
            throw translated(e, NioFileSystem::canOpenAnything);
        }
    }

    @Override
    public long size(Path file) throws IOException {
        return Files.size(file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, ATOMIC_MOVE);
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        syncs.sync(
                directory,
                () -> {
                    try (Directory open = openDirectory(directory)) {
                        open.sync();
                    }
                });
    }

    @Override
    public Directory openDirectory(Path directory) throws IOException {
        // Linux and macOS can open a directory for reading and force it. The JDK has no other way
        // to do this.
        FileChannel channel = open(directory, Set.of(READ));
        return new Directory() {
            @Override
            public void sync() throws IOException {
                channel.force(true);
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        // File asks the system without a descriptor. Files.getFileStore reads the list of mounts
        // from a file each time, and fails if no descriptor is left for that.
        long usable = path.toFile().getUsableSpace();
        if (usable == 0) {
            totalBytes(path); // throws if 0 only means that the size is unknown
        }
        return usable < 0 ? Long.MAX_VALUE : usable; // the value exceeds a long
    }

    @Override
    public long totalBytes(Path path) throws IOException {
        long total = path.toFile().getTotalSpace();
        if (total == 0) {
            throw new IOException("cannot read the size of the disk that holds " + path);
        }
        return total < 0 ? Long.MAX_VALUE : total;
    }

    /**
     * Returns whether a write failed because the disk is full. Java has no exception type for that.
     * The system's message is in the language of the process. If the message is not recognised, the
     * free space decides. An exceeded quota does not show in the free space, so only its message
     * tells.
     */
    static boolean isFull(IOException failure, long unwrittenBytes, LongSupplier usableBytes) {
        return saysFull(failure.getMessage())
                || usableBytes.getAsLong() < unwrittenBytes + FILE_SYSTEMS_OWN_BYTES;
    }

    private static boolean saysFull(String words) {
        return words != null
                && (words.contains("No space left") || words.contains("quota exceeded"));
    }

    private record NioLogFile(FileChannel channel, Path path) implements LogFile {
        @Override
        public void write(long position, ByteBuffer... sources) throws IOException {
            try {
                if (sources.length == 1) {
                    writeAt(position, sources[0]);
                } else {
                    gather(position, sources);
                }
            } catch (IOException e) {
                throw translated(e, remainingBytes(sources));
            }
        }

        private static long remainingBytes(ByteBuffer[] sources) {
            long bytes = 0;
            for (ByteBuffer source : sources) {
                bytes += source.remaining();
            }
            return bytes;
        }

        private void writeAt(long position, ByteBuffer source) throws IOException {
            long at = position;
            while (source.hasRemaining()) {
                at += channel.write(source, at);
            }
        }

        /**
         * Writes several buffers through one. The JDK's gathering write would copy them too, and it
         * holds a lock of the channel, for which a transfer on an event loop would wait. A large
         * direct buffer gets a call of its own, which costs less than its copy.
         */
        private void gather(long position, ByteBuffer[] sources) throws IOException {
            ByteBuffer spare = SPARE_BUFFERS.poll();
            ByteBuffer joined = spare != null ? spare : ByteBuffer.allocateDirect(JOINED_BYTES);
            try {
                long at = position;
                int next = 0;
                while (next < sources.length) {
                    ByteBuffer piece = joined;
                    if (isWrittenAlone(sources[next])) {
                        piece = sources[next++];
                    } else {
                        next = fill(joined.clear(), sources, next);
                        joined.flip();
                    }
                    int bytes = piece.remaining();
                    writeAt(at, piece);
                    at += bytes;
                }
            } finally {
                SPARE_BUFFERS.offer(joined);
            }
        }

        private static boolean isWrittenAlone(ByteBuffer source) {
            return source.isDirect() && source.remaining() >= ALONE_BYTES;
        }

        /**
         * Moves bytes until the target is full, or a source is written alone. Returns the first
         * source that has more.
         */
        private static int fill(ByteBuffer target, ByteBuffer[] sources, int first) {
            for (int i = first; i < sources.length; i++) {
                ByteBuffer source = sources[i];
                if (isWrittenAlone(source)) {
                    return i;
                }
                int bytes = Math.min(source.remaining(), target.remaining());
                target.put(target.position(), source, source.position(), bytes);
                target.position(target.position() + bytes);
                if (source.position(source.position() + bytes).hasRemaining()) {
                    return i;
                }
            }
            return sources.length;
        }

        private IOException translated(IOException e, long unwrittenBytes) {
            return isFull(e, unwrittenBytes, this::usableBytes)
                    ? new DiskFullException(e.getMessage() + ": " + path, e)
                    : e;
        }

        private long usableBytes() {
            try {
                return new NioFileSystem().usableBytes(path);
            } catch (IOException e) {
                return Long.MAX_VALUE; // unknown, so do not take the disk for full
            }
        }

        @Override
        public int read(long position, ByteBuffer target) throws IOException {
            int total = 0;
            while (target.hasRemaining()) {
                int count = channel.read(target, position + total);
                if (count < 0) {
                    break;
                }
                total += count;
            }
            return total;
        }

        @Override
        public long transferTo(long position, long count, WritableByteChannel target)
                throws IOException {
            return channel.transferTo(position, count, target);
        }

        @Override
        public void force() throws IOException {
            channel.force(false); // fdatasync, which covers the size but not the timestamps
        }

        @Override
        public void truncate(long size) throws IOException {
            channel.truncate(size);
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
