// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Collection;
import java.util.List;

/**
 * Estimates how many bytes of heap the state of consumer groups and writers occupies, so that the
 * broker can keep it within its limits (G18).
 */
public final class GroupHeapSizes {
    /** Claim without metadata, and its entry in the table. */
    static final int CLAIM = 128;

    /** Metadata without its characters. */
    private static final int METADATA = 72;

    /** Length that all shorter metadata counts as, so that it can change while memory is full. */
    private static final int SHORT_METADATA = 64;

    /** Number of partitions that a group remembers for a topic. */
    private static final int PARTITION_COUNT = 64;

    private static final int GROUP = 320;

    /** Member with its roster, its seat, and the longest ids. */
    private static final int MEMBER = 1_536;

    /** Name of a topic without its characters, with its entries in sets. */
    private static final int TOPIC = 128;

    /** Writer with its digest and its entries in the indexes. */
    public static final int WRITER = 1_024;

    /** Share that waits for its marker. */
    public static final int SHARE = 128;

    /** Lease with the longest names, stored and in memory. */
    public static final int LEASE = 2_048;

    /** Member that a holder reports, without its texts. */
    private static final int REPORTED = 256;

    /** Number of a partition in a report. */
    private static final int NUMBER = 24;

    private GroupHeapSizes() {}

    public static long ofLease(LeaseReport report) {
        long bytes = LEASE;
        for (LeaseReport.Reported member : report.members()) {
            bytes +=
                    REPORTED
                            + ofText(member.id())
                            + ofText(member.clientId())
                            + ofText(member.address());
            for (LeaseReport.Owned owned : member.owned()) {
                bytes += TOPIC + ofText(owned.topic()) + (long) NUMBER * owned.partitions().size();
            }
        }
        return bytes;
    }

    public static long ofWriter(WriterEntry writer) {
        WriterOptions terms = writer.terms();
        return WRITER
                + ofText(terms.groupId())
                + ofText(terms.name())
                + ofText(terms.memberId())
                + ofText(terms.principal().orElse(""))
                + (long) writer.unmarked().size() * SHARE
                + writer.stage().map(GroupHeapSizes::ofStage).orElse(0L);
    }

    public static long ofStage(KafkaTransaction stage) {
        return stage.participants().stream()
                .mapToLong(each ->
                        SHARE
                                + (each instanceof KafkaTransaction.InGroup in
                                        ? ofText(in.groupId())
                                        : 0))
                .sum();
    }

    /** Includes the room for the positions once they take effect (K9). */
    public static long ofPending(String groupId, List<GroupPartitionPosition> positions) {
        return ofGroup(groupId, List.of())
                + positions.stream().mapToLong(each -> CLAIM + ofClaim(each.metadata())).sum();
    }

    static long ofGroup(String groupId, List<String> knownTopics) {
        return GROUP + ofText(groupId) + ofTopics(knownTopics);
    }

    public static long ofPast(GroupHistoryEntry past) {
        return ofText(past.creator().orElse(""))
                + (long) PARTITION_COUNT * past.firstAdded().size();
    }

    public static long ofClaim(String metadata) {
        return CLAIM
                + (metadata.isEmpty() ? 0 : METADATA + Math.max(SHORT_METADATA, ofText(metadata)));
    }

    public static long ofMember(MemberJoinOptions terms) {
        return MEMBER + ofTopics(terms.topics());
    }

    public static long ofTopics(Collection<String> names) {
        return names.stream().mapToLong(name -> (long) TOPIC + name.length()).sum();
    }

    /** Returns the size of the characters. Java stores one byte for each if all are in Latin-1. */
    private static long ofText(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xFF) {
                return 2L * text.length();
            }
        }
        return text.length();
    }
}
