// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import com.google.common.collect.Lists;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.TierRequest;
import io.taffrail.simulation.SimCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Commits of manifests that reach the controllers late, or once more (S3). */
public final class LateCommits {
    private static final int RECENT = 8;

    private final SimCluster cluster;
    private final List<MetadataCommand> held = new ArrayList<>();
    private final List<MetadataCommand> recent = new ArrayList<>();
    private int holds;
    private boolean submits;

    LateCommits(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** Keeps all commits from the controllers' log for a time, and then runs {@code happened}. */
    void hold(Duration time, Runnable happened) {
        cluster.world().note("commits are late");
        holds++;
        cluster.world()
                .scheduler()
                .after(
                        time,
                        () -> {
                            if (--holds == 0 && !held.isEmpty()) {
                                held.forEach(this::submit);
                                held.clear();
                                happened.run();
                            }
                        });
    }

    /** Returns whether a broker's command is kept for later. */
    public boolean keeps(MetadataCommand command) {
        if (submits || !hasManifest(command)) {
            return false;
        }
        recent.add(command);
        recent.subList(0, Math.max(0, recent.size() - RECENT)).clear();
        return holds > 0 && held.add(command);
    }

    private static boolean hasManifest(MetadataCommand command) {
        return command instanceof MetadataCommand.ChangeTiers tiers
                && tiers.request() instanceof TierRequest.Commit commits
                && commits.commits().stream().anyMatch(commit -> commit.uploaded().isPresent());
    }

    /** Submits the last commits again, the newest first. */
    void repeat() {
        cluster.world().note("commits arrive again");
        Lists.reverse(List.copyOf(recent)).forEach(this::submit);
    }

    private void submit(MetadataCommand command) {
        submits = true;
        cluster.controllers().stream()
                .filter(each -> each.active() && !each.isPaused())
                .findFirst()
                .ifPresent(active -> {
                    var _ = active.submit(command);
                });
        submits = false;
    }
}
