// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.Segment;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.logstore.transaction.AbortFile;
import io.taffrail.logstore.transaction.TransactionStates;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Loads, truncates and deletes the files beside a log's segments that list the offset ranges of
 * aborted transactions. Their headers stay in memory while the heap has room, like the indexes of
 * closed segments. Not thread-safe.
 */
final class AbortFiles {
    private final SegmentContext context;
    private final Map<Path, SoftReference<AbortFile>> loaded = new HashMap<>();

    AbortFiles(SegmentContext context) {
        this.context = context;
    }

    AbortFile of(Segment segment) throws IOException {
        Path path = pathOf(segment);
        AbortFile file = loaded.containsKey(path) ? loaded.get(path).get() : null;
        if (file == null) {
            file = AbortFile.read(context.files(), path, context.partition());
            loaded.put(path, new SoftReference<>(file));
        }
        return file;
    }

    /**
     * Removes the blocks that depend on entries which a truncation or a crash has removed. Durable
     * when it returns, because other entries will get their offsets.
     *
     * @param transactions state at the end of {@code segments}
     */
    void truncateTo(List<Segment> segments, TransactionStates transactions) throws IOException {
        loaded.clear();
        Set<Path> orphans = list();
        if (orphans.isEmpty()) {
            return;
        }
        long decidedEnd =
                transactions.decidedEndOffset(segments.get(segments.size() - 1).endOffset());
        for (Segment segment : segments) {
            if (orphans.remove(pathOf(segment)) && segment.endOffset() >= decidedEnd) {
                AbortFile.truncate(
                        context.files(), pathOf(segment), context.partition(), decidedEnd);
            }
        }
        if (!orphans.isEmpty()) {
            delete(orphans);
            context.files().syncDirectory(context.directory());
        }
    }

    /** Deletes the files of all other segments. */
    void retain(List<Segment> segments) throws IOException {
        Set<Path> others = list();
        segments.forEach(segment -> others.remove(pathOf(segment)));
        delete(others);
    }

    private void delete(Set<Path> paths) throws IOException {
        for (Path path : paths) {
            loaded.remove(path);
            context.files().delete(path);
        }
    }

    private Set<Path> list() throws IOException {
        Set<Path> paths = new LinkedHashSet<>(context.files().list(context.directory()));
        paths.removeIf(path -> !isOne(path));
        return paths;
    }

    static boolean isOne(Path path) {
        return path.toString().endsWith(AbortFile.SUFFIX);
    }

    private Path pathOf(Segment segment) {
        return context.file(segment.baseOffset(), AbortFile.SUFFIX);
    }
}
