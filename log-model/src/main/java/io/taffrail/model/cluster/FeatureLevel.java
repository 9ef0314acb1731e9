// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import io.taffrail.model.config.FormerPartitionCounts;
import io.taffrail.model.config.InertSettings;
import io.taffrail.model.config.TopicSetting;
import java.util.stream.Stream;

/**
 * Feature levels. New formats, commands and decisions are used only from the level that is in
 * effect in the cluster. An operator raises it after an upgrade. Until then, all nodes behave like
 * the older build, so that it can still replace this one.
 */
public final class FeatureLevel {
    /** Lowest level at which brokers serve. The controllers migrate a cluster up to it (P31). */
    public static final int SERVED = 5;

    /**
     * Level of the builds that can read the command of a migration. The directory of a controller
     * that may hold this command has this format version, although its cluster has {@link #SERVED}.
     */
    public static final int MIGRATION = 6;

    /** Level at which a user can keep its old password beside a new one (U9). */
    public static final int OLD_PASSWORDS = 6;

    /** Level at which recovery points keep their retention, thin out, and outlast a recovery. */
    public static final int POINT_TERMS = 6;

    /** Highest level that this software supports. */
    public static final int MAX = 6;

    /**
     * Level at which a topic stores the defaults that decide deletions, and a restore's downtime.
     */
    public static final int STORED_RETENTION = 6;

    /** Level at which a topic is restored with its groups and queues, or as a copy (B22, B23). */
    public static final int WHOLE_UNDELETE = 6;

    /** Level at which topics gain replicas by themselves when brokers join. */
    public static final int GROWING_TOPICS = 6;

    /** Advice to an operator whose older nodes stand in the way of a migration. */
    public static final String MIGRATION_STEPS =
            "To upgrade, stop all nodes, copy their data directories, and start all of them with"
                    + " this version. To upgrade without stopping the cluster, first upgrade it to"
                    + " version 1.1 and run 'taffrail cluster finalize'. See"
                    + " docs/reference/compatibility.md";

    // Replay only. The controllers' log holds commands, and each start decides them again by the
    // rules of the level that they met. Only those decisions may ask for the levels below.

    /** Level of the first release, at which every controllers' log begins. */
    public static final int MIN = 1;

    /**
     * Level with {@link ReplicaFault#CONTRADICTS} (I6), and with unclean elections that are refused
     * if the requested leader cannot lead.
     */
    public static final int CONTRADICTIONS = 2;

    /** Level with the internal topic {@link TopicEntry#GROUPS}. */
    public static final int GROUPS = 2;

    /** Level with access rules and quotas in the metadata. */
    public static final int ACCESS = 2;

    /** Level at which the registration of a new process brings its offline directory back (P18). */
    public static final int DIRECTORY_RETURN = 3;

    /**
     * Level at which a suspect that left the ELR is elected if the other members lose their logs,
     * and a suspect that lost its own log is not (P17).
     */
    public static final int LAST_SUSPECTS = 3;

    /** Level from which the names of ordinary topics may begin with {@code __}. */
    public static final int UNDERSCORE_NAMES = 3;

    /**
     * Level at which the metadata keeps a {@link PossibleLoss}, suspects that lost durable bytes
     * wait for an operator, and an operator can accept a loss (I10).
     */
    public static final int LOSSES = 4;

    /** Level with the lags of compaction, the limit for timestamps, and Kafka's inert settings. */
    public static final int KAFKA_SETTINGS = 4;

    /** Level at which brokers register an address for Kafka's clients. */
    public static final int KAFKA_ENDPOINTS = 4;

    /** Level at which a new partition gets all its replicas while some brokers are down. */
    public static final int ABSENT_REPLICAS = 4;

    /** Level with tiered topics, their settings and their commands. */
    public static final int TIERS = 4;

    /**
     * Level at which moves end although other replicas are down, a decommissioning changes moves
     * that cannot end, and a cancellation restores the order of the replicas (P11).
     */
    public static final int ENDING_MOVES = 5;

    /** Level at which each topic is spread, and no new replica is assigned to a leaving broker. */
    public static final int TOPIC_SPREAD = 5;

    /** Level at which a read-only broker may join an ISR that is below its minimum (P10). */
    public static final int FULL_JOINERS = 5;

    /** Level at which a cluster can restore a tier that it has retired (S7). */
    public static final int UNDELETE = 5;

    /** Level with users that have passwords, and with the ACLs of Kafka's tools. */
    public static final int USERS = 5;

    /** Level at which brokers register further addresses for Kafka's clients, with names. */
    public static final int KAFKA_LISTENERS = 5;

    /** Level with recovery points, their restore, and the topic setting that excludes from them. */
    public static final int BACKUPS = 5;

    /** Level at which all coordinators say what they hold, and positions store that (H1). */
    public static final int HOLDS = 6;

    /** Level at which all brokers report their clocks (P16). */
    public static final int CLOCK_VOTES = 6;

    /** Level at which new ACLs allow only what they do in Kafka, and a cluster holds more rules. */
    public static final int EXACT_ACLS = 6;

    /**
     * Level at which a group keeps its generation, its creator and the sizes of its topics, and a
     * topic can end idle groups.
     */
    public static final int GROUP_HISTORY = 6;

    /** Level at which the setting {@code timestamp} of a topic can change. */
    public static final int TIMESTAMP_CHANGES = 6;

    /** Level at which a deleted queue leaves the delays of its retries to a successor (Q11). */
    public static final int LEFT_DELAYS = 6;

    /** Level at which a queue stores which of its unfinished jobs a replay only repeats (Q27). */
    public static final int STORED_REPLAYS = 6;

    /** Level at which queues store and settle runs of tasks (Q29). */
    public static final int TASK_RUNS = 6;

    /** Level at which queues store the holds of taken tasks (Q30). */
    public static final int TAKEN_TASKS = 6;

    /** Level at which the compressed batches of Kafka's producers are stored as they came. */
    public static final int KAFKA_CODECS = 6;

    /**
     * Level from which a reader's start at a time fails if records since then are deleted. Brokers
     * of 1.1 search with such reads.
     */
    public static final int WHOLE_TIME_STARTS = 6;

    /** Level with mirrors: their settings, their writes, and offsets that are set in a queue. */
    public static final int MIRRORS = 6;

    /** Level with idempotency keys, their window, and the former partition counts of topics. */
    public static final int IDEMPOTENCY_KEYS = 6;

    private FeatureLevel() {}

    /** Returns the level from which a topic may have a setting. */
    public static int ofSetting(String name) {
        if (TopicSetting.named(name).filter(TopicSetting::isOfTiers).isPresent()) {
            return TIERS;
        }
        if (TopicSetting.named(name).filter(TopicSetting::isOfMirrors).isPresent()) {
            return MIRRORS;
        }
        if (name.equals(TopicSetting.BACKUP_ENABLE.key())) {
            return BACKUPS;
        }
        if (name.equals(TopicSetting.GROUP_EXPIRY_MS.key())) {
            return GROUP_HISTORY;
        }
        if (name.equals(TopicSetting.IDEMPOTENCY_WINDOW_MS.key())
                || name.equals(FormerPartitionCounts.SETTING)) {
            return IDEMPOTENCY_KEYS;
        }
        boolean isNew =
                InertSettings.isInert(name)
                        || Stream.of(
                                        TopicSetting.MIN_COMPACTION_LAG_MS,
                                        TopicSetting.MAX_COMPACTION_LAG_MS,
                                        TopicSetting.TIMESTAMP_AFTER_MAX_MS)
                                .anyMatch(setting -> setting.key().equals(name));
        return isNew ? KAFKA_SETTINGS : MIN;
    }
}
