// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.segment.SegmentContext.KEPT_SUFFIX;

import io.taffrail.logstore.segment.SegmentContext;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a file with a segment, or the end of one, that a repair has taken out of a log and keeps
 * for {@link KeptEntries}.
 *
 * @param fromOffset end of the entry before the file's first byte
 * @param endOffset one past its last offset
 * @param leaderEpoch epoch of the partition at the time of the repair
 */
record KeptSegmentFile(long fromOffset, long endOffset, int leaderEpoch) {
    static final Comparator<KeptSegmentFile> ORDER =
            Comparator.comparingLong(KeptSegmentFile::fromOffset)
                    .thenComparingLong(KeptSegmentFile::endOffset)
                    .thenComparingInt(KeptSegmentFile::leaderEpoch);

    private static final Pattern NAME =
            Pattern.compile(
                    "00(\\d{18})-(\\d{1,18})\\.epoch-(\\d{1,9})" + Pattern.quote(KEPT_SUFFIX));

    /** Returns what a file's name says, or empty if it is another kind of file. */
    static Optional<KeptSegmentFile> of(Path file) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        return name.matches()
                ? Optional.of(
                        new KeptSegmentFile(
                                Long.parseLong(name.group(1)),
                                Long.parseLong(name.group(2)),
                                Integer.parseInt(name.group(3))))
                : Optional.empty();
    }

    Path in(Path directory) {
        return in(directory, KEPT_SUFFIX);
    }

    /** Returns the path of the file with another suffix. */
    Path in(Path directory, String suffix) {
        return SegmentContext.file(
                directory, fromOffset, "-" + endOffset + ".epoch-" + leaderEpoch + suffix);
    }
}
