// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import java.nio.file.Path;

/** Released builds, oldest first. The file {@code released-commit} names the last one. */
public enum Release {
    FIRST("df2bdd5b4ccbadfd6064055b8df735fa9c74d6fe", 1),
    SECOND("d6adb3ff05554ed580a4d2851f8ac2d29421fa03", 2),
    THIRD("66d19261dc19916678dc93cc6e2251a5af66c088", 3),
    FOURTH("ff35d8ad49e9eb48bdde5bbf56dcffa4c48803fc", 4),
    FIFTH("a8da7f0e21e9a4005493caec591ed0e07bd0688b", 5);

    private final String commit;
    private final int featureLevel;

    Release(String commit, int featureLevel) {
        this.commit = commit;
        this.featureLevel = featureLevel;
    }

    public static Release latest() {
        return values()[values().length - 1];
    }

    public String commit() {
        return commit;
    }

    public int featureLevel() {
        return featureLevel;
    }

    /** Returns whether the build has consumer groups, TLS, access rules and quotas. */
    public boolean hasGroupsAndRules() {
        return compareTo(SECOND) >= 0;
    }

    /** Returns whether the build has transactions, the journal and the Kafka gateway. */
    public boolean hasTransactions() {
        return compareTo(THIRD) >= 0;
    }

    /** Returns whether the build has work queues, tiered topics and aborted ranges on disk. */
    public boolean hasQueuesAndTiers() {
        return compareTo(FOURTH) >= 0;
    }

    /** Returns whether the build has users, backups, scheduled jobs and Kafka's transactions. */
    public boolean hasUsersAndBackups() {
        return compareTo(FIFTH) >= 0;
    }

    /** Returns the path of a file that was recorded from this build. */
    public Path recorded(String file) {
        return Path.of("src", "test", "resources", "released", commit.substring(0, 7), file);
    }
}
