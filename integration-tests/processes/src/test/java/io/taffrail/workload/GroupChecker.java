// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import io.taffrail.workload.Anomaly.Kind;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Checks what the members of a group did in one partition. They may repeat records, but skip none.
 * Two of them own it at one time only while the first has lost it and does not know that yet.
 */
final class GroupChecker {
    private final NavigableSet<Long> unprocessed;
    private final BiConsumer<Kind, String> found;
    private final Set<String> owners = new HashSet<>();
    private final Map<String, String> successors = new TreeMap<>(); // until the loss is known

    /**
     * Creates a checker.
     *
     * @param offsets offsets of all records in the log
     */
    GroupChecker(Set<Long> offsets, BiConsumer<Kind, String> found) {
        this.unprocessed = new TreeSet<>(offsets);
        this.found = found;
    }

    /** Checks events in their order. If {@code healed}, the group must have reached the end. */
    void check(List<GroupEvent> events, boolean healed) {
        events.forEach(this::check);
        successors.forEach(this::twoOwners);
        if (healed && !unprocessed.isEmpty()) {
            found.accept(Kind.STUCK, "the group has not reached " + unprocessed.first());
        }
    }

    private void check(GroupEvent event) {
        String member = event.member();
        if (event instanceof GroupEvent.Assigned) {
            Optional.ofNullable(successors.remove(member))
                    .ifPresent(successor -> twoOwners(member, successor));
            owners.forEach(owner -> successors.put(owner, member));
            owners.add(member);
        } else if (event instanceof GroupEvent.Processed processed) {
            checkRecord(member, processed.place().offset());
        } else {
            owners.remove(member);
            if (event instanceof GroupEvent.Lost) { // also if it learns that after a revocation
                successors.remove(member);
            }
        }
    }

    private void checkRecord(String member, long offset) {
        if (!owners.contains(member)) {
            found.accept(Kind.TWO_OWNERS, member + " processed " + offset + " without owning it");
        }
        if (unprocessed.lower(offset) != null) {
            found.accept(
                    Kind.SKIPPED,
                    "the group processed " + offset + " before " + unprocessed.first());
        }
        unprocessed.headSet(offset, true).clear();
    }

    private void twoOwners(String member, String successor) {
        found.accept(Kind.TWO_OWNERS, successor + " became the owner beside " + member);
    }
}
