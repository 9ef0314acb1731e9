// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.ControllerSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Settings for Ratis. Each value that differs from the default has a measurement or a failure as
 * its reason.
 */
final class RaftSettings {
    private static final int STAGING_GAP_ENTRIES = 1;
    static final int MAX_ENTRY_BYTES = 4 << 20;

    /**
     * Size of the largest command that fits into an entry. The rest is for the data that Ratis
     * adds.
     */
    static final int MAX_COMMAND_BYTES = MAX_ENTRY_BYTES - (64 << 10);

    /** Longest pause of the process that does not stop Raft. */
    private static final Duration MAX_PAUSE = Duration.ofDays(3650);

    private RaftSettings() {}

    static RaftProperties of(ControllerSettings settings) {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(settings.raftDirectory().toFile()));
        GrpcConfigKeys.Server.setHost(properties, settings.raftListen().host());
        GrpcConfigKeys.Server.setPort(properties, settings.raftListen().port());
        elections(properties, Math.toIntExact(settings.electionTimeout().toMillis()));
        firstElection(properties, settings.peers().size() == 1);
        pauses(properties);
        changes(properties);
        replication(properties, Math.toIntExact(settings.electionTimeout().toMillis()));
        log(properties);
        snapshots(properties, settings.snapshotThresholdEntries());
        return properties;
    }

    /**
     * Sets the election timeouts. A leader sends two heartbeats per timeout. A follower that wakes
     * up too early sleeps for a whole timeout again, so it notices a dead leader after one to two
     * timeouts.
     */
    private static void elections(RaftProperties properties, int timeoutMs) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(timeoutMs));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(timeoutMs * 7 / 4));
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                properties, millis(5 * timeoutMs));
    }

    /**
     * Sets the timeouts of the first election. They are short for a single member, because it waits
     * for no others.
     */
    private static void firstElection(RaftProperties properties, boolean alone) {
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(alone ? 20 : 150));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(alone ? 40 : 400));
    }

    /**
     * Allows long pauses. By default, Raft closes this member for good after a pause of a minute,
     * for example while a virtual machine is suspended. That protects nothing: a leader that was
     * paused steps down, and a follower's log and vote are on its disk.
     */
    private static void pauses(RaftProperties properties) {
        RaftServerConfigKeys.setCloseThreshold(
                properties, TimeDuration.valueOf(MAX_PAUSE.toSeconds(), TimeUnit.SECONDS));
    }

    /** Lets a new member vote only once it holds the committed entries (P5). */
    private static void changes(RaftProperties properties) {
        RaftServerConfigKeys.setStagingCatchupGap(properties, STAGING_GAP_ENTRIES);
        RaftServerConfigKeys.setStagingTimeout(properties, millis(10_000));
    }

    /**
     * Replaces two defaults that cause failures. By default, a follower that is still storing
     * entries from some index acknowledges every other request that starts at this index, even if
     * that one contains more entries. It then acknowledges entries that it will not hold.
     *
     * <p>Also by default, a leader that failed often to reach a follower waits 5 s before it
     * retries. A follower that is back meanwhile would count the leader as dead. The wait set here
     * is half the election timeout, and Ratis varies it by half. A wait below a quarter of the
     * timeout, when the next heartbeat is due, would only keep the leader busy.
     */
    private static void replication(RaftProperties properties, int electionTimeoutMs) {
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                properties, SizeInBytes.valueOf(MAX_ENTRY_BYTES));
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(
                properties,
                String.format(
                        "1ms,10, %dms,%d", Math.max(1, electionTimeoutMs / 2), Integer.MAX_VALUE));
    }

    private static void log(RaftProperties properties) {
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("8MB"));
        // Ratis writes so many zeros in each new term and whenever they are used up, and fails for
        // good if they do not fit. They must fit into what ControllerHost.makeRoom frees.
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("32KB"));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("32MB"));
        // With a warning instead, a flipped bit would drop the committed entries after it.
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, CorruptionPolicy.EXCEPTION);
        RaftServerConfigKeys.RetryCache.setExpiryTime(
                properties, TimeDuration.valueOf(60, TimeUnit.SECONDS));
    }

    private static void snapshots(RaftProperties properties, long thresholdEntries) {
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, thresholdEntries);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
        // Otherwise one dead member would prevent the log's truncation forever. It gets a snapshot
        // when it is back.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, (int) Math.min(1024, thresholdEntries));
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(
                properties, Math.min(10_000, thresholdEntries / 4));
    }

    private static TimeDuration millis(int millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
