// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.testsupport.PowerOffException;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Simulated disk of a node, from one start to the next power cut. While the power is off, threads
 * that use the disk block, because a machine without power cannot report that its disk failed.
 * After {@link #end}, all operations fail. Raft uses a directory on the real disk, which never
 * loses power.
 */
final class LifeDisk implements FileSystem {
    private final SimulatedDisk disk;
    private final Path raftDirectory;
    private final CountDownLatch ended = new CountDownLatch(1);

    LifeDisk(SimulatedDisk disk, Path raftDirectory) {
        this.disk = disk;
        this.raftDirectory = raftDirectory;
    }

    /** Disk operation with a result. */
    interface Use<T> {
        T run() throws IOException;
    }

    /** Makes all operations fail, those of blocked threads too. */
    void end() {
        ended.countDown();
    }

    /** Runs an operation. Blocks if the power is off or fails during it. */
    <T> T use(Use<T> use) throws IOException {
        if (ended.getCount() == 0) {
            throw new IOException("this life of the node is over");
        }
        try {
            return use.run();
        } catch (PowerOffException e) {
            standStill();
            throw e;
        }
    }

    private void standStill() throws IOException {
        try {
            ended.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("without power");
        }
    }

    /** Runs an operation without a result, as {@link #use} does. */
    void act(Act act) throws IOException {
        use(() -> {
            act.run();
            return true;
        });
    }

    /** Disk operation without a result. */
    interface Act {
        void run() throws IOException;
    }

    @Override
    public LogFile open(Path file, OpenMode mode) throws IOException {
        return new LifeFile(this, use(() -> disk.open(file, mode)));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        act(() -> disk.createDirectories(directory));
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return path.startsWith(raftDirectory) ? Files.exists(path) : use(() -> disk.exists(path));
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return use(() -> disk.isDirectory(path));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return use(() -> disk.list(directory));
    }

    @Override
    public long size(Path file) throws IOException {
        return use(() -> disk.size(file));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        act(() -> disk.rename(from, to));
    }

    @Override
    public void delete(Path path) throws IOException {
        act(() -> disk.delete(path));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        act(() -> disk.syncDirectory(directory));
    }

    @Override
    public long usableBytes(Path path) throws IOException {
        return use(() -> disk.usableBytes(path));
    }

    @Override
    public long totalBytes(Path path) throws IOException {
        return use(() -> disk.totalBytes(path));
    }
}
