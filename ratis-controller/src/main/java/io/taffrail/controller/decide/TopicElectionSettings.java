// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import java.util.EnumMap;
import java.util.Map;

/**
 * Holds the effective settings of a topic that affect the election of its leaders.
 *
 * @param flushOnCommit true if replicas acknowledge only records that are on their disk
 * @param uncleanElection true if a replica that may lack committed records may be elected
 * @param lastLeaderRecovers true if the last leader may be elected when no replica is known to be
 *     complete
 * @param minIsr min ISR as configured; empty means a majority
 */
record TopicElectionSettings(
        boolean flushOnCommit, boolean uncleanElection, boolean lastLeaderRecovers, String minIsr) {

    static TopicElectionSettings of(TopicEntry topic, TopicDefaults defaults) {
        Map<String, String> own = topic.settings();
        return new TopicElectionSettings(
                defaults.effective(own, TopicSetting.FLUSH).equals("commit"),
                defaults.effective(own, TopicSetting.UNCLEAN_LEADER_ELECTION_ENABLE).equals("true"),
                defaults.effective(own, TopicSetting.RECOVERY).equals("last-leader"),
                defaults.effective(own, TopicSetting.MIN_INSYNC_REPLICAS));
    }

    /**
     * Returns the configured min ISR, or a majority if it is not set. Never returns more than
     * {@code replicas} (P8).
     */
    int effectiveMinIsr(int replicas) {
        return minIsr.isEmpty() ? replicas / 2 + 1 : Math.min(Integer.parseInt(minIsr), replicas);
    }

    /** Returns the same rules, but with unclean elections allowed. */
    TopicElectionSettings electingUncleanly() {
        return new TopicElectionSettings(flushOnCommit, true, lastLeaderRecovers, minIsr);
    }

    /** Returns the same rules, but with {@code recovery=last-leader}. */
    TopicElectionSettings withoutWaiting() {
        return new TopicElectionSettings(flushOnCommit, uncleanElection, true, minIsr);
    }

    /** Returns the defaults for these settings by name. Skips unknown names and invalid values. */
    static TopicDefaults defaultsNamed(Map<String, String> configs) {
        Map<TopicSetting, String> values = new EnumMap<>(TopicSetting.class);
        configs.forEach((name, value) ->
                TopicSetting.named(name)
                        .filter(TopicSetting::hasClusterDefault)
                        .filter(setting -> setting.problemWith(value).isEmpty())
                        .ifPresent(setting -> values.put(setting, value)));
        return new TopicDefaults(values);
    }
}
