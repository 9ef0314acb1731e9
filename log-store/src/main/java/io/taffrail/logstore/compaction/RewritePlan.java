// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.compaction;

import io.taffrail.logstore.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides which segments a pass of compaction rewrites, and which of them it merges. A segment that
 * loses nothing stays as it is, unless it is small and a merge saves files. Pure.
 *
 * @param segmentBytes the setting {@code segment.bytes}
 * @param maxMergedBytes size that a merge must not exceed
 * @param maxSpanMs longest time between the appends of merged segments
 * @param compactedEndOffset end of the previous pass. Large segments are not merged across it,
 *     because the newer records and their tombstones go soon, which would rewrite the old ones too
 */
public record RewritePlan(
        int segmentBytes, long maxMergedBytes, long maxSpanMs, long compactedEndOffset) {
    private static final int SMALL_BYTES = 256 << 10;
    private static final int WORTH_MERGING = 8; // small segments

    /**
     * What a pass would make of one segment.
     *
     * @param keptBytes its size afterwards, estimated
     */
    public record Survey(long baseOffset, SegmentSummary before, boolean changes, long keptBytes) {}

    /** Neighbouring segments that become one, by their indexes among the surveys. */
    public record Group(int from, int end, boolean changes, long bytesBefore, long keptBytes) {
        private static Group emptyAt(int index) {
            return new Group(index, index, false, 0, 0);
        }

        private Group plus(Survey next) {
            return new Group(
                    from,
                    end + 1,
                    changes || next.changes,
                    bytesBefore + next.before.logBytes(),
                    keptBytes + next.keptBytes);
        }
    }

    /** Returns the groups to write, in order. */
    public List<Group> groups(List<Survey> surveys) {
        List<Group> groups = new ArrayList<>();
        Group group = Group.emptyAt(0);
        for (int i = 0; i < surveys.size(); i++) {
            Survey next = surveys.get(i);
            if (i > 0 && !mayJoin(group, surveys.get(group.from), next)) {
                groups.add(group);
                group = Group.emptyAt(i);
            }
            group = group.plus(next);
        }
        groups.add(group);
        groups.replaceAll(each -> withoutLargeHead(each, surveys));
        groups.removeIf(each -> !isWorthWriting(each));
        return groups;
    }

    /** Leaves out the result of an earlier merge, until as many bytes have followed it. */
    private static Group withoutLargeHead(Group group, List<Survey> surveys) {
        if (group.changes || group.end - group.from < 2) {
            return group;
        }
        long head = surveys.get(group.from).keptBytes;
        long rest = group.keptBytes - head;
        return head <= rest
                ? group
                : withoutLargeHead(
                        new Group(group.from + 1, group.end, false, rest, rest), surveys);
    }

    private boolean isWorthWriting(Group group) {
        int segments = group.end - group.from;
        return group.changes
                || segments >= WORTH_MERGING
                || (segments > 1 && group.keptBytes > segmentBytes / 2);
    }

    private boolean mayJoin(Group group, Survey first, Survey next) {
        return !staysAlone(first)
                && !staysAlone(next)
                && (next.baseOffset != compactedEndOffset || isSmall(group.keptBytes))
                && group.keptBytes + next.keptBytes <= Math.min(segmentBytes, maxMergedBytes)
                && next.before.endOffset() - first.baseOffset <= Integer.MAX_VALUE
                && next.before.maxAppendTimeMs() - first.before.firstAppendTimeMs() <= maxSpanMs;
    }

    private boolean staysAlone(Survey survey) {
        return !survey.changes && !isSmall(survey.keptBytes);
    }

    private boolean isSmall(long bytes) {
        return bytes <= Math.min(SMALL_BYTES, segmentBytes / 4);
    }
}
