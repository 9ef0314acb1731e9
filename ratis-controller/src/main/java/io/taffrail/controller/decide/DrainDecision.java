// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.DrainBroker;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MoveObstacles;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Starts the reassignments that move replicas off a broker that is being decommissioned, a few at a
 * time. It chooses replicas and targets from the present state, so that a new active controller can
 * continue the work of the previous one.
 */
public final class DrainDecision {
    private final DecisionBuilder draft;
    private final DrainBroker command;
    private final ReplicaPlacer placer;
    private int underWay;

    private DrainDecision(DecisionBuilder draft, DrainBroker command) {
        this.draft = draft;
        this.command = command;
        this.placer = new ReplicaPlacer(draft.image(), command.sizes());
    }

    static CommandResult decide(DecisionBuilder draft, DrainBroker command) {
        boolean leaves =
                draft.image()
                        .broker(command.brokerId())
                        .filter(BrokerEntry::decommissioning)
                        .isPresent();
        if (leaves) {
            new DrainDecision(draft, command).drain();
        }
        return draft.accept(new CommandReply.Done());
    }

    private void drain() {
        draft.forEachReplicaOn(
                command.brokerId(),
                (topic, partition, replica) -> {
                    if (takesATurn(partition)) {
                        underWay++;
                    }
                });
        draft.forEachReplicaOn(
                command.brokerId(), (topic, partition, replica) -> move(topic, partition));
    }

    /** Returns whether a move counts towards the limit. Stalled ones must not block the others. */
    private boolean takesATurn(PartitionEntry partition) {
        return partition.removing().contains(command.brokerId())
                && !(draft.supports(FeatureLevel.ENDING_MOVES)
                        && isStalled(partition, command, draft.image()));
    }

    private static boolean isStalled(
            PartitionEntry partition, DrainBroker command, MetadataImage image) {
        return MoveObstacles.isStalled(partition, image)
                || !command.sizes().pausedCopies(partition).isEmpty();
    }

    private void move(TopicEntry topic, PartitionEntry partition) {
        if (underWay >= command.maxMoves()) {
            return;
        }
        Optional<List<Integer>> target = nextTarget(partition, command, draft.image(), placer);
        if (target.isPresent()) {
            underWay++;
            new PartitionMove(draft, placer).moveTo(topic, partition, target.get());
        }
    }

    /** Returns the assignment that a partition should get now, or empty if it has to wait. */
    private static Optional<List<Integer>> nextTarget(
            PartitionEntry partition,
            DrainBroker command,
            MetadataImage image,
            ReplicaPlacer placer) {
        int leaving = command.brokerId();
        if (!partition.moving()) {
            return replacing(leaving, partition, placer);
        }
        if (image.featureLevel() < FeatureLevel.ENDING_MOVES) {
            return Optional.empty();
        }
        if (partition.removing().contains(leaving)) {
            Stream<Integer> givenUp =
                    MoveObstacles.awaitedBrokers(partition, image).stream()
                            .filter(id ->
                                    partition.adding().contains(id)
                                            && command.givenUp().contains(id));
            return Stream.concat(givenUp, command.sizes().pausedCopies(partition).stream())
                    .flatMap(id -> replacing(id, partition, placer).stream())
                    .findFirst();
        }
        // Another move that makes progress ends first, so that each can be cancelled on its own.
        return partition.adding().contains(leaving) || isStalled(partition, command, image)
                ? replacing(leaving, partition, placer)
                : Optional.empty();
    }

    /**
     * Returns the target with a successor instead of a broker, if there is one. Replacing a replica
     * that a move has added drops it, so the rule for cancellations applies: enough others must
     * hold all committed records (P11).
     */
    private static Optional<List<Integer>> replacing(
            int brokerId, PartitionEntry partition, ReplicaPlacer placer) {
        if (partition.adding().contains(brokerId)
                && ReassignDecision.tooFewLeft(partition, List.of(brokerId)).isPresent()) {
            return Optional.empty();
        }
        return placer.replacing(brokerId, partition);
    }

    /**
     * Returns partitions that cannot leave a broker at present, because no other broker takes them
     * or their move is stalled. A move that will get another target is not stuck.
     *
     * @param mayGiveUp whether the moves to a broker would get another target
     */
    public static List<PartitionEntry> stuck(
            ControllerState state,
            int brokerId,
            int atMost,
            Predicate<BrokerEntry> mayGiveUp,
            MeasuredSizes sizes) {
        ReplicaPlacer placer = new ReplicaPlacer(state.image(), sizes);
        List<Integer> all =
                state.image().brokers().stream()
                        .filter(mayGiveUp)
                        .map(BrokerEntry::brokerId)
                        .toList();
        DrainBroker atLast = new DrainBroker(brokerId, atMost, all, sizes);
        List<PartitionEntry> stuck = new ArrayList<>();
        for (TopicImage topic : DecisionBuilder.topics(state.image())) {
            for (PartitionEntry partition : topic.partitions()) {
                if (stuck.size() < atMost
                        && partition.replicaOn(brokerId).isPresent()
                        && isStuck(partition, atLast, state.image(), placer)) {
                    stuck.add(partition);
                }
            }
        }
        return stuck;
    }

    private static boolean isStuck(
            PartitionEntry partition,
            DrainBroker command,
            MetadataImage image,
            ReplicaPlacer placer) {
        boolean rests = !partition.moving() || isStalled(partition, command, image);
        return rests && nextTarget(partition, command, image, placer).isEmpty();
    }
}
