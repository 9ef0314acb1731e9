// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * Holds the transactional producers (writers) in a coordinator's log: the last stored value of
 * each. Immutable.
 */
public final class WriterTable {
    static final WriterTable EMPTY = new WriterTable(TreePMap.empty(), HashTreePMap.empty(), 0, 0);

    private final PMap<Long, WriterEntry> byId;
    private final PMap<Index, PSet<Long>> indexes;
    private final long bytes;
    private final int unmarkedCount;

    /** Key under which writers are found. */
    private sealed interface Index {}

    private record OfGroup(String groupId) implements Index {}

    private record OfName(String groupId, String name) implements Index {}

    private record OfMember(String groupId, String memberId) implements Index {}

    private record OfPrincipal(String principal) implements Index {}

    private record OfInstance(String groupId, long instanceId) implements Index {}

    private WriterTable(
            PMap<Long, WriterEntry> byId,
            PMap<Index, PSet<Long>> indexes,
            long bytes,
            int unmarkedCount) {
        this.byId = byId;
        this.indexes = indexes;
        this.bytes = bytes;
        this.unmarkedCount = unmarkedCount;
    }

    WriterTable apply(GroupRecord.OfWriter record) {
        long id = record.writerId();
        Optional<WriterEntry> before = find(id);
        Optional<WriterEntry> after = record.value();
        List<Index> from = before.map(WriterTable::indexesOf).orElse(List.of());
        List<Index> to = after.map(WriterTable::indexesOf).orElse(List.of());
        return new WriterTable(
                after.isPresent() ? byId.plus(id, after.get()) : byId.minus(id),
                from.equals(to) ? indexes : moved(id, from, to),
                bytes
                        + after.map(GroupHeapSizes::ofWriter).orElse(0L)
                        - before.map(GroupHeapSizes::ofWriter).orElse(0L),
                unmarkedCount
                        + after.map(writer -> writer.unmarked().size()).orElse(0)
                        - before.map(writer -> writer.unmarked().size()).orElse(0));
    }

    private static List<Index> indexesOf(WriterEntry writer) {
        WriterOptions terms = writer.terms();
        List<Index> keys = new ArrayList<>(List.of(new OfGroup(terms.groupId())));
        if (!terms.name().isEmpty()) {
            keys.add(new OfName(terms.groupId(), terms.name()));
        }
        if (writer.isOpen() && !terms.memberId().isEmpty()) {
            keys.add(new OfMember(terms.groupId(), terms.memberId()));
        }
        if (terms.instanceId() != 0) {
            keys.add(new OfInstance(terms.groupId(), terms.instanceId()));
        }
        ownerOf(writer).ifPresent(keys::add);
        return keys;
    }

    private PMap<Index, PSet<Long>> moved(long id, List<Index> from, List<Index> to) {
        PMap<Index, PSet<Long>> changed = indexes;
        for (Index index : from) {
            PSet<Long> left = changed.get(index).minus(id);
            changed = left.isEmpty() ? changed.minus(index) : changed.plus(index, left);
        }
        for (Index index : to) {
            changed = changed.plus(index, changed.getOrDefault(index, TreePSet.empty()).plus(id));
        }
        return changed;
    }

    public Optional<WriterEntry> find(long writerId) {
        return Optional.ofNullable(byId.get(writerId));
    }

    /** Returns a writer, unless it belongs to another group. */
    public Optional<WriterEntry> find(String groupId, long writerId) {
        return find(writerId).filter(writer -> writer.terms().groupId().equals(groupId));
    }

    /** Returns all writers by their ids, in ascending order. */
    public Map<Long, WriterEntry> all() {
        return Collections.unmodifiableMap(byId);
    }

    public Set<Long> ofGroup(String groupId) {
        return ids(new OfGroup(groupId));
    }

    /** Returns the writer that holds a name. */
    public Optional<Long> named(String groupId, String name) {
        return ids(new OfName(groupId, name)).stream().findFirst();
    }

    /** Returns the open writers of a member. */
    public Set<Long> ofMember(String groupId, String memberId) {
        return ids(new OfMember(groupId, memberId));
    }

    /** Returns whether a process has had a writer that is not forgotten. */
    public boolean knowsInstance(String groupId, long instanceId) {
        return !ids(new OfInstance(groupId, instanceId)).isEmpty();
    }

    /**
     * Returns the closed writers of a group that may have lost a name, and whose markers are not
     * all confirmed.
     */
    public List<Long> unsettled(String groupId) {
        return ofGroup(groupId).stream()
                .filter(id -> {
                    WriterEntry writer = byId.get(id);
                    return !writer.isOpen()
                            && writer.terms().name().isEmpty()
                            && !writer.isSettled();
                })
                .toList();
    }

    private Set<Long> ids(Index index) {
        return indexes.getOrDefault(index, TreePSet.empty());
    }

    /** Returns the number of writers of the same principal or, without one, of the same group. */
    public int countOfOwner(WriterEntry writer) {
        return ids(ownerOf(writer).orElse(new OfGroup(writer.terms().groupId()))).size();
    }

    /** Each staged writer has its own group, so those without a principal count together (K10). */
    private static Optional<Index> ownerOf(WriterEntry writer) {
        return writer.terms()
                .principal()
                .or(() -> writer.stage().map(any -> ""))
                .map(OfPrincipal::new);
    }

    /** Returns the number of shares that wait for their markers. */
    public int unmarkedCount() {
        return unmarkedCount;
    }

    /** Returns an estimate of the heap that the writers occupy. */
    public long bytes() {
        return bytes;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof WriterTable that && byId.equals(that.byId);
    }

    @Override
    public int hashCode() {
        return byId.hashCode();
    }
}
