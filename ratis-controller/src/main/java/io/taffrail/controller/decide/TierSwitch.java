// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Turns tiered storage on or off for a topic, as part of the decisions on topics. It also checks
 * that the topic's settings allow that.
 */
final class TierSwitch {
    /** Maximum number of retired tiers, which every node keeps in memory for a day. */
    static final int MAX_RETIRED = 10_000;

    private static final String SETTING = TopicSetting.REMOTE_STORAGE_ENABLE.key();
    private static final String FIELD = "configs[" + SETTING + "]";

    private TierSwitch() {}

    /** Adds the reasons why a topic cannot have these settings to {@code problems}. */
    static void check(
            DecisionBuilder draft,
            TopicId topicId,
            String name,
            Map<String, String> configs,
            RequestProblems problems) {
        boolean wasTiered = draft.image().tiers().of(topicId).isPresent();
        if (TopicDefaults.isTiered(configs)) {
            checkTiered(draft, name, configs, wasTiered, problems);
        } else if (wasTiered) {
            checkEnd(draft.image().tiers().statesOf(topicId), name, problems);
            TopicSetting policy = TopicSetting.CLEANUP_POLICY;
            problems.addUnless(
                    configs.containsKey(policy.key())
                            || !draft.ledger().defaults().inherited(policy).contains("compact"),
                    FIELD,
                    "without tiering, the topic would inherit compaction from the cluster, which deletes records: also set cleanup.policy to delete or compact");
        }
    }

    private static void checkTiered(
            DecisionBuilder draft,
            String name,
            Map<String, String> configs,
            boolean wasTiered,
            RequestProblems problems) {
        TopicSetting policy = TopicSetting.CLEANUP_POLICY;
        String inherited =
                wasTiered ? policy.builtIn() : draft.ledger().defaults().inherited(policy);
        problems.addUnless(
                !configs.getOrDefault(policy.key(), inherited).contains("compact"),
                FIELD,
                "a compacted topic cannot be tiered: use either cleanup.policy=delete or "
                        + SETTING
                        + "=false");
        problems.addUnless(
                !TopicEntry.isInternal(name), FIELD, "an internal topic cannot be tiered");
        problems.addUnless(
                wasTiered || draft.image().tiers().retired().size() < MAX_RETIRED,
                FIELD,
                "the objects of %d former tiered topics wait for their deletion, which takes a day: try again later"
                        .formatted(MAX_RETIRED));
    }

    private static void checkEnd(
            SortedMap<Integer, TierState> states, String name, RequestProblems problems) {
        states.entrySet().stream()
                .filter(each -> each.getValue().dependsOnStore())
                .findFirst()
                .ifPresent(each ->
                        problems.add(
                                FIELD,
                                ("%s cannot be turned off, because only the object store has the records of %s-%d below offset %d."
                                                + " To do without them, set local.retention.ms=-1, and delete them with 'taffrail topic trim' or wait until they expire")
                                        .formatted(
                                                SETTING,
                                                name,
                                                each.getKey(),
                                                each.getValue().localStartOffset())));
    }

    /** Gives a topic a tier or retires it, as its new settings say. */
    static void follow(DecisionBuilder draft, TopicEntry topic) {
        if (!TopicDefaults.isTiered(topic.configs())) {
            retire(draft, topic.topicId());
        } else if (draft.image().tiers().of(topic.topicId()).isEmpty()) {
            // The time tells apart clusters that were recovered from the same backup.
            TierId tierId =
                    TierId.derivedFrom(
                            topic.topicId() + " " + draft.at().index() + " " + draft.timeMs());
            draft.add(new TierChange.TopicPlaced(TopicTier.fresh(topic.topicId(), tierId)));
        }
    }

    /** Ends the tiering of a topic, if it is tiered. Brokers then delete its objects (S7). */
    static void retire(DecisionBuilder draft, TopicId topicId) {
        Optional<TopicTier> tier = draft.image().tiers().of(topicId);
        if (tier.isPresent()) {
            draft.add(new TierChange.TopicRemoved(topicId));
            tier.get().owned().forEach(id -> draft.add(new TierChange.Retired(id, draft.timeMs())));
        }
    }
}
