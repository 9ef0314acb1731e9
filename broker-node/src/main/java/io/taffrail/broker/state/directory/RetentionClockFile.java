// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.broker.ClusterClock;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.RetentionClock.Memory;
import io.taffrail.logstore.RetentionClock.PastJump;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File that carries a {@link RetentionClock} from one start to the next (P16). An old file only
 * delays deletions, so a failed write needs no repair. Thread-safe. Its methods block.
 */
public final class RetentionClockFile {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionClockFile.class);

    private record Stored(Memory memory, long reachedMs) {}

    private final SmallFile file;
    private final RetentionClock clock;
    private final ClusterClock cluster;
    private volatile boolean resumed;

    public RetentionClockFile(FileSystem files, Path dataDirectory, ClusterClock clock) {
        this.file =
                new SmallFile(
                        files,
                        dataDirectory.resolve("retention-clock"),
                        "taffrail-retention-clock 1");
        this.clock = clock.retention();
        this.cluster = clock;
    }

    /**
     * Lets the clock continue the last process. Only the first call has an effect.
     *
     * @param lastAppendMs newest time in any log. It stands in for a missing or damaged file
     */
    public void resume(Supplier<OptionalLong> lastAppendMs) {
        if (resumed) {
            return;
        }
        Optional<Stored> stored = read();
        if (stored.isPresent()) {
            clock.resume(stored.get().memory);
            cluster.lastRanAt(stored.get().reachedMs);
        } else {
            lastAppendMs.get().ifPresent(timeMs -> clock.resume(new Memory(timeMs, List.of())));
            clock.beginToInherit();
        }
        resumed = true;
        save(); // after the next append, the logs no longer show the downtime
    }

    /** Stores that the node still runs. Does nothing before {@link #resume}. */
    public synchronized void save() {
        if (!resumed) {
            return;
        }
        Memory memory = clock.memory();
        List<String> lines =
                new ArrayList<>(List.of("time " + memory.wallMs() + " " + cluster.reachedMs()));
        memory.jumps().forEach(jump -> lines.add("jump " + jump.timeMs() + " " + jump.ageMs()));
        try {
            file.replace(lines);
        } catch (IOException e) {
            LOG.debug("cannot write {}", file.path(), e);
        }
    }

    private Optional<Stored> read() {
        try {
            return file.read().map(RetentionClockFile::parse);
        } catch (IOException e) {
            LOG.warn(
                    "cannot read {}, so the time since the last append counts as downtime: {}",
                    file.path(),
                    e.getMessage());
            return Optional.empty();
        }
    }

    private static Stored parse(List<String> lines) {
        List<PastJump> jumps = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] words = line.split(" ", -1);
            jumps.add(new PastJump(Long.parseLong(words[1]), Long.parseLong(words[2])));
        }
        String[] times = lines.getFirst().split(" ", -1);
        return new Stored(new Memory(Long.parseLong(times[1]), jumps), Long.parseLong(times[2]));
    }
}
