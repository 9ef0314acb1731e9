// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.Plural;
import io.taffrail.cli.ProgressBar;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.DecommissionStatus;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Progress of a broker's decommissioning since the first request. It counts as stuck if for a while
 * none of the remaining replicas could move. Right after the start, the controller may only not
 * have examined the partitions yet.
 */
final class DecommissionProgress {
    private static final int LOOKS_UNTIL_STUCK = 10;
    private static final int NAMED_PARTITIONS = 5;

    /** More than one, because the broker that answers may not know of the start yet. */
    private static final int LOOKS_UNTIL_CANCELLED = 4;

    /** Largest number of stuck partitions that the cluster reports. */
    private static final int MAX_STUCK = 1_000;

    private int replicasAtFirst;
    private int looksWithoutHope;
    private int looksWhileStaying;
    private DecommissionStatus status;

    void update(DecommissionStatus now) {
        status = now;
        replicasAtFirst = Math.max(replicasAtFirst, now.remainingReplicaCount());
        boolean hopeless =
                !isDone()
                        && now.stuckPartitions().size()
                                >= Math.min(MAX_STUCK, now.remainingReplicaCount());
        looksWithoutHope = hopeless ? looksWithoutHope + 1 : 0;
    }

    /** Notes whether the cluster says that the broker is not being decommissioned. */
    void brokerStays(boolean stays) {
        looksWhileStaying = stays ? looksWhileStaying + 1 : 0;
    }

    private boolean isCancelled() {
        return looksWhileStaying >= LOOKS_UNTIL_CANCELLED;
    }

    boolean hasFailed() {
        return isStuck() || isCancelled();
    }

    boolean isDone() {
        return status.remainingReplicaCount() == 0;
    }

    boolean isStuck() {
        return looksWithoutHope >= LOOKS_UNTIL_STUCK;
    }

    /** Returns the progress as one line. */
    String text() {
        int moved = replicasAtFirst - status.remainingReplicaCount();
        String bytes =
                status.remainingBytes().isPresent()
                        ? ", " + ProgressBar.bytes(status.remainingBytes().getAsLong()) + " to copy"
                        : "";
        String stuck =
                status.stuckPartitions().isEmpty()
                        ? ""
                        : ", cannot move: "
                                + (status.stuckPartitions().size() >= MAX_STUCK ? "at least " : "")
                                + status.stuckPartitions().size();
        return "%s, %d of %d replicas moved%s%s"
                .formatted(
                        ProgressBar.of(replicasAtFirst == 0 ? 1 : moved / (double) replicasAtFirst),
                        moved,
                        replicasAtFirst,
                        bytes,
                        stuck);
    }

    /**
     * Returns the result for the end of the command.
     *
     * @param controller whether the node votes as a controller; empty if that is unknown
     */
    String sentence(int brokerId, Optional<Boolean> controller) {
        if (isCancelled()) {
            return "the decommissioning of broker " + brokerId + " was cancelled";
        }
        if (isDone() && status.broker().state() == BrokerSummary.State.FENCED) {
            return emptyAndDown(brokerId, controller);
        }
        if (isDone() && controller.isEmpty()) {
            return "broker %1$d is empty. Before you stop it, check with 'taffrail cluster describe' that it is safe to remove. Then run 'taffrail broker unregister %1$d'"
                    .formatted(brokerId);
        }
        if (isDone() && controller.get()) {
            return "broker %1$d is empty, but node %1$d is a controller: run 'taffrail cluster remove-controller %1$d', then stop the node and run 'taffrail broker unregister %1$d'"
                    .formatted(brokerId);
        }
        if (isDone()) {
            return "broker %d is empty: stop it, then run 'taffrail broker unregister %d'"
                    .formatted(brokerId, brokerId);
        }
        String left =
                "broker %d still has %s"
                        .formatted(brokerId, Plural.of(status.remainingReplicaCount(), "replica"));
        if (isStuck() && status.diskShortage().isPresent()) {
            return "%s that cannot be moved (%s): %s. Free disk space, start more brokers or lower the replication factor: the decommissioning then continues"
                    .formatted(left, named(status.stuckPartitions()), status.diskShortage().get());
        }
        if (isStuck()) {
            return left
                    + " that cannot be moved, because too few other brokers are running and have room ("
                    + named(status.stuckPartitions())
                    + "). Start more brokers, free disk space or lower the replication factor: the decommissioning then continues."
                    + " 'taffrail cluster health' names moves that wait for a certain broker or for a leader";
        }
        return left
                + "; the decommissioning continues: "
                + text()
                + status.diskShortage().map(disks -> "; " + disks).orElse("");
    }

    private static String emptyAndDown(int brokerId, Optional<Boolean> controller) {
        String first = "";
        if (controller.isEmpty()) {
            first = "check with 'taffrail cluster describe' that it is safe to remove, then ";
        } else if (controller.get()) {
            first =
                    "node %1$d is a controller, so run 'taffrail cluster remove-controller %1$d', then "
                            .formatted(brokerId);
        }
        return "broker %1$d is empty and down: %2$srun 'taffrail broker unregister %1$d'"
                .formatted(brokerId, first);
    }

    private static String named(List<PartitionRef> partitions) {
        String first =
                partitions.stream()
                        .limit(NAMED_PARTITIONS)
                        .map(PartitionRef::toString)
                        .collect(Collectors.joining(", "));
        return partitions.size() > NAMED_PARTITIONS ? first + ", …" : first;
    }
}
