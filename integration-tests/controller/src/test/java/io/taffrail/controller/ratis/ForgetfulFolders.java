// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * File system that keeps a name only once its folder was forced. Each force links the folder's
 * files into a second tree. {@link #cutPower} replaces the first tree by the second. The bytes of
 * files are kept, whether they were forced or not.
 */
final class ForgetfulFolders implements RaftFolders.Disk {
    private final Path raft;
    private final Path kept;
    private boolean off;

    /**
     * @param raft Raft's folder; its direct content is always kept
     * @param kept folder beside it, for the durable names
     */
    ForgetfulFolders(Path raft, Path kept) {
        this.raft = raft;
        this.kept = kept;
    }

    @Override
    public synchronized void force(Path folder, FileChannel opened) throws IOException {
        if (off || folder.equals(raft)) {
            return;
        }
        Path copy = kept.resolve(raft.relativize(folder));
        Files.createDirectories(copy);
        while (true) {
            try {
                linkAll(folder, copy);
                return;
            } catch (NoSuchFileException e) {
                // Another thread of Ratis renamed a listed file. A real fsync does not fail for
                // that.
                if (!Files.isDirectory(folder)) {
                    throw e;
                }
            }
        }
    }

    private static void linkAll(Path folder, Path copy) throws IOException {
        for (Path old : list(copy)) {
            if (!Files.isDirectory(old)) {
                Files.delete(old);
            }
        }
        for (Path file : list(folder)) {
            Path name = copy.resolve(file.getFileName());
            if (Files.isDirectory(file)) {
                Files.createDirectories(name);
            } else {
                Files.createLink(name, file);
            }
        }
    }

    /** Ignores every later force. */
    synchronized void freeze() {
        off = true;
    }

    /** Restores the durable names. Call it when no process uses the folder. */
    synchronized void cutPower() throws IOException {
        for (Path file : list(raft)) {
            if (Files.isDirectory(file)) {
                delete(file);
            }
        }
        if (Files.exists(kept)) {
            for (Path group : list(kept)) {
                Files.move(group, raft.resolve(group.getFileName()));
            }
        }
        off = false;
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.toList();
        }
    }

    private static void delete(Path folder) throws IOException {
        List<Path> all = new ArrayList<>();
        try (Stream<Path> files = Files.walk(folder)) {
            files.sorted(Comparator.reverseOrder()).forEach(all::add);
        }
        for (Path file : all) {
            Files.delete(file);
        }
    }
}
