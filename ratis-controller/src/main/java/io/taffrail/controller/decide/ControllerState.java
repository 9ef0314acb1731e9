// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.util.Optional;

/** State of the controllers at one index of their log. Immutable. */
public record ControllerState(MetadataImage image, Ledger ledger) {
    /** State before the first command. */
    public static final ControllerState EMPTY =
            new ControllerState(MetadataImage.EMPTY, Ledger.EMPTY);

    /**
     * Decides a command against this state.
     *
     * @param at term and index of the command's entry in the log
     * @param timeMs the active controller's clock when it proposed the command
     * @throws io.taffrail.model.BrokenInvariantException if the command leads to an invalid state.
     *     This is a bug, and it happens on every controller
     */
    public Decision decide(Command command, MetadataVersion at, long timeMs) {
        Draft draft = new Draft(this, at, timeMs);
        if (command instanceof Command.RegisterBroker register) {
            return RegisterDecision.decide(draft, register);
        }
        if (command instanceof Command.FenceBroker fence) {
            return LivenessDecision.fence(draft, fence);
        }
        if (command instanceof Command.UnfenceBroker unfence) {
            return LivenessDecision.unfence(draft, unfence);
        }
        if (command instanceof Command.BeginControlledShutdown shutdown) {
            return ShutdownDecision.decide(draft, shutdown);
        }
        if (command instanceof Command.UnregisterBroker unregister) {
            return UnregisterDecision.decide(draft, unregister);
        }
        if (command instanceof Command.ChangeBrokerState change) {
            return BrokerStateDecision.decide(draft, change);
        }
        if (command instanceof Command.AlterPartition alter) {
            return AlterPartitionDecision.decide(draft, alter);
        }
        if (command instanceof Command.ReportReplica report) {
            return ReportReplicaDecision.decide(draft, report);
        }
        if (command instanceof Command.ReplaceDisk replace) {
            return ReplaceDiskDecision.decide(draft, replace);
        }
        if (command instanceof Command.AllocateProducerIds allocate) {
            return allocate(draft, allocate.count());
        }
        if (command instanceof Command.FinalizeFeatureLevel finalize) {
            return FeatureLevelDecision.decide(draft, finalize);
        }
        if (command instanceof Command.AlterAccess alter) {
            return AccessDecision.decide(draft, alter.change());
        }
        if (command instanceof Command.ProveMajority) {
            return draft.accept(new Reply.Done());
        }
        return MoveDecision.decides(command)
                ? MoveDecision.decide(draft, command)
                : TopicDecision.decide(draft, command);
    }

    /**
     * Returns the refusal of a broker that registers without a disk that holds its replicas (P2),
     * or empty if this state does not refuse it for that.
     */
    public Optional<LogFailure> missingDisk(Command.RegisterBroker command) {
        return RegisterDecision.missingDisk(new Draft(this, image.version(), 0), command);
    }

    private static Decision allocate(Draft draft, int count) {
        long first = draft.ledger().nextProducerId();
        draft.ledger(draft.ledger().withNextProducerId(first + count));
        return draft.accept(new Reply.ProducerIds(first, count));
    }

    /** Returns whether no command has been decided yet, because the cluster is new. */
    public boolean isNew() {
        return ledger.lastTimeMs() == Ledger.EMPTY.lastTimeMs();
    }

    /** Returns the state after a decision on the entry at {@code at}. */
    public ControllerState after(Decision decision, MetadataVersion at) {
        MetadataImage changed = image;
        for (MetadataChange change : decision.changes()) {
            changed = changed.apply(change);
        }
        return new ControllerState(changed.at(at), decision.ledger());
    }

    /** Returns the same state after an entry that is not a command. */
    public ControllerState at(MetadataVersion version) {
        return new ControllerState(image.at(version), ledger);
    }
}
