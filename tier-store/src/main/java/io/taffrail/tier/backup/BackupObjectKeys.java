// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.backup;

import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.model.tier.BackupPoint;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds and parses the keys under which one cluster's backups lie in the object store. Pure.
 *
 * <pre>
 * backups/CLUSTER/claims/ATTEMPT-RANDOM.claim
 * backups/CLUSTER/data/ATTEMPT-BROKER-COUNTER.data
 * backups/CLUSTER/points/ATTEMPT-TIME.index
 * backups/CLUSTER/taken-over/CLUSTER
 * </pre>
 */
public record BackupObjectKeys(UUID clusterId) {
    static final String ROOT = "backups/";

    private static final Pattern DATA =
            Pattern.compile("data/([0-9]{12})-([0-9]{1,10})-([0-9]{1,9})\\.data");
    private static final Pattern INDEX =
            Pattern.compile("points/([0-9]{12})-([0-9]{1,18})\\.index");

    private static final Pattern CLAIM =
            Pattern.compile("claims/([0-9]{12})-[0-9a-f-]{36}\\.claim");

    public String folder() {
        return ROOT + clusterId + "/";
    }

    String points() {
        return folder() + "points/";
    }

    /** Returns a key behind the indexes of all attempts up to this one. */
    String pointsAfter(long attempt) {
        return String.format(Locale.ROOT, "%s%012d.", points(), attempt);
    }

    String claims() {
        return folder() + "claims/";
    }

    /** Returns the start of the keys of all claims to an attempt's number. */
    String claimsTo(long attempt) {
        return String.format(Locale.ROOT, "%s%012d-", claims(), attempt);
    }

    String claim(long attempt, UUID random) {
        return claimsTo(attempt) + random + ".claim";
    }

    /** Returns the number that this key claims, or empty if it is something else. */
    Optional<Long> claimOf(String key) {
        return match(CLAIM, key).map(parts -> Long.parseLong(parts.group(1)));
    }

    String markers() {
        return folder() + "taken-over/";
    }

    public String of(BackupObjectName name) {
        return String.format(
                Locale.ROOT,
                "%sdata/%012d-%d-%d.data",
                folder(),
                name.getAttempt(),
                name.getBrokerId(),
                name.getCounter());
    }

    public static String of(BackupPoint point) {
        return String.format(
                Locale.ROOT,
                "%s%012d-%d.index",
                new BackupObjectKeys(point.clusterId()).points(),
                point.number(),
                point.timeMs());
    }

    /** Returns the data object with this key, or empty if it is something else. */
    public Optional<BackupObjectName> dataOf(String key) {
        return match(DATA, key)
                .map(parts ->
                        BackupObjectName.newBuilder()
                                .setAttempt(Long.parseLong(parts.group(1)))
                                .setBrokerId((int) Long.parseLong(parts.group(2)))
                                .setCounter(Integer.parseInt(parts.group(3)))
                                .build())
                .filter(name -> of(name).equals(key));
    }

    /** Returns the point whose index has this key, or empty if it is something else. */
    public Optional<BackupPoint> pointOf(String key) {
        return match(INDEX, key)
                .map(parts ->
                        new BackupPoint(
                                clusterId,
                                Long.parseLong(parts.group(1)),
                                Long.parseLong(parts.group(2))))
                .filter(point -> of(point).equals(key));
    }

    private Optional<Matcher> match(Pattern pattern, String key) {
        return Optional.of(key)
                .filter(any -> key.startsWith(folder()))
                .map(any -> pattern.matcher(key.substring(folder().length())))
                .filter(Matcher::matches);
    }
}
