// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import io.taffrail.model.TopicId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Says where a tiered topic's objects are in the object store: in its current folder (its tier),
 * and in those that it used before a restore or a cluster recovery. It also tells which of these
 * folders this cluster may delete.
 *
 * @param former tiers that came before, the latest first
 * @param restoredAs tier id that the topic got at its last restore. Logs with the same topic id
 *     from before that restore are not its replicas (S14)
 */
public record TopicTier(
        TopicId topicId, TierId tierId, List<FormerTier> former, Optional<TierId> restoredAs) {
    public TopicTier {
        former = List.copyOf(former);
    }

    /** Returns the place of a topic without objects. */
    public static TopicTier fresh(TopicId topicId, TierId tierId) {
        return new TopicTier(topicId, tierId, List.of(), Optional.empty());
    }

    /** Returns the place that continues this one under another id. */
    public TopicTier succeededBy(
            TierId next, int partitions, boolean takesOver, Optional<TierId> restored) {
        List<FormerTier> chain = new ArrayList<>(former);
        chain.add(0, new FormerTier(tierId, partitions, takesOver));
        return new TopicTier(topicId, next, chain, restored);
    }

    /** Returns this place after it has taken over the latest former tier. */
    public TopicTier takingOver() {
        return withLatestFormer(/* takenOver= */ true);
    }

    /** Returns this place as one that only reads its former tiers. */
    public TopicTier onlyReading() {
        return withLatestFormer(/* takenOver= */ false);
    }

    private TopicTier withLatestFormer(boolean takenOver) {
        List<FormerTier> chain = new ArrayList<>(former);
        chain.set(0, new FormerTier(chain.get(0).tierId(), chain.get(0).partitions(), takenOver));
        return new TopicTier(topicId, tierId, chain, restoredAs);
    }

    /**
     * Returns the tiers whose objects this cluster may delete, its own first. A tier that was only
     * read ends the list, because its cluster may still need all earlier ones (S14).
     */
    public List<TierId> owned() {
        return Stream.concat(
                        Stream.of(tierId),
                        former.stream().takeWhile(FormerTier::takenOver).map(FormerTier::tierId))
                .toList();
    }

    /** Returns the tiers that may have the highest manifest of a partition, the latest first. */
    public List<TierId> lineageOf(int partition) {
        return Stream.concat(
                        Stream.of(tierId),
                        former.stream()
                                .takeWhile(each -> partition < each.partitions())
                                .map(FormerTier::tierId))
                .toList();
    }
}
