// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.DirectoryClaim;
import io.taffrail.controller.decide.MetadataCommand.RegisterBroker;
import io.taffrail.controller.placement.ReplicaLocation;
import io.taffrail.controller.placement.ReplicaPlacer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decision on the registration of a broker process. A new incarnation has, in the same command, all
 * effects of fencing the previous one (P1). What its directories prove decides whether its replicas
 * still count as complete (P2, P3, P21).
 */
final class RegisterDecision {
    private final DecisionBuilder draft;
    private final RegisterBroker command;
    private final Optional<BrokerEntry> before;
    private Optional<ReplicaPlacer> placer = Optional.empty();

    private RegisterDecision(DecisionBuilder draft, RegisterBroker command) {
        this.draft = draft;
        this.command = command;
        this.before = draft.image().broker(command.brokerId());
    }

    static CommandResult decide(DecisionBuilder draft, RegisterBroker command) {
        return new RegisterDecision(draft, command).decide();
    }

    /** Returns the refusal of a broker that has to wait for its disk (P2), or empty for others. */
    static Optional<LogFailure> missingDisk(DecisionBuilder draft, RegisterBroker command) {
        RegisterDecision decision = new RegisterDecision(draft, command);
        return decision.isRegistered() || decision.otherRefusal().isPresent()
                ? Optional.empty()
                : decision.missingDisk();
    }

    private CommandResult decide() {
        if (isRegistered()) {
            return draft.accept(new CommandReply.Registered(before.get().brokerEpoch()));
        }
        Optional<LogFailure> refusal = otherRefusal().or(this::missingDisk);
        if (refusal.isPresent()) {
            return draft.refuse(refusal.get());
        }
        draft.put(registered());
        for (DirectoryClaim claim : command.directories()) {
            draft.ledger(draft.ledger().withSlow(claim.id(), false));
        }
        draft.forEachReplicaOn(command.brokerId(), this::fenceReplica);
        before.ifPresent(known ->
                known.directories()
                        .forEach(directory ->
                                draft.ledger(draft.ledger().withLost(directory.id(), false))));
        return draft.accept(new CommandReply.Registered(draft.at().index()));
    }

    private boolean isRegistered() {
        return before.isPresent() && before.get().incarnationId().equals(command.incarnationId());
    }

    private Optional<LogFailure> otherRefusal() {
        return late().or(() -> obstacle().map(RegisterDecision::impossible));
    }

    private static LogFailure impossible(String why) {
        return LogFailure.of(LogError.FAILED_PRECONDITION, why);
    }

    /**
     * Returns a refusal if a directory is missing. Its code, NOT_FOUND, makes the broker wait,
     * because an operator may declare the disk lost meanwhile.
     */
    private Optional<LogFailure> missingDisk() {
        return missingDirectory().map(why -> LogFailure.of(LogError.NOT_FOUND, why));
    }

    /**
     * Returns a refusal if the command is a late message of a dead process and a newer process has
     * registered since.
     */
    private Optional<LogFailure> late() {
        long present = before.map(BrokerEntry::brokerEpoch).orElse(0L);
        long replaced = command.replaces().orElse(present);
        return before.isEmpty() || replaced == present
                ? Optional.empty()
                : Optional.of(
                        DecisionBuilder.staleEpoch(
                                "epoch of broker " + command.brokerId(), replaced, present));
    }

    private Optional<String> obstacle() {
        return featureObstacle().or(this::storedEpochObstacle).or(this::foreignDirectory);
    }

    private Optional<String> featureObstacle() {
        int level = draft.image().featureLevel();
        if (command.minFeatureLevel() <= level && level <= command.maxFeatureLevel()) {
            return Optional.empty();
        }
        return Optional.of(
                String.format(
                        "the cluster is at feature level %d, but broker %d, version %s, supports"
                                + " only %d to %d: start %s version of Taffrail on this node",
                        level,
                        command.brokerId(),
                        command.softwareVersion(),
                        command.minFeatureLevel(),
                        command.maxFeatureLevel(),
                        command.maxFeatureLevel() < level ? "a newer" : "an older"));
    }

    /**
     * Returns a problem if a directory stores a broker epoch above the end of the controllers' log.
     * Epochs are indexes of that log, so this one comes from another log or from a lost part.
     */
    private Optional<String> storedEpochObstacle() {
        return command.directories().stream()
                .filter(claim -> claim.storedBrokerEpoch().orElse(0) > draft.at().index())
                .map(claim ->
                        String.format(
                                "directory %s of broker %d was registered at entry %d, but"
                                        + " the controllers' log ends at %d: the"
                                        + " controllers have lost their state, or the"
                                        + " directory belongs to another cluster",
                                claim.id(),
                                command.brokerId(),
                                claim.storedBrokerEpoch().getAsLong(),
                                draft.at().index()))
                .findFirst();
    }

    private Optional<String> foreignDirectory() {
        if (command.directories().isEmpty()) {
            return Optional.of("broker " + command.brokerId() + " has no data directory");
        }
        for (BrokerEntry other : draft.image().brokers()) {
            for (BrokerEntry.Directory directory : other.directories()) {
                if (other.brokerId() != command.brokerId() && claim(directory.id()).isPresent()) {
                    return Optional.of(
                            String.format(
                                    "directory %s belongs to broker %d, but broker %d uses it now:"
                                            + " set node.id back, because a node's id must not"
                                            + " change",
                                    directory.id(), other.brokerId(), command.brokerId()));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns a problem if the broker registers without a directory that holds its replicas. That
     * disk may only be unmounted, so it must not count as lost (P2).
     */
    private Optional<String> missingDirectory() {
        if (replacesLostDisk()) {
            return Optional.empty();
        }
        List<String> missing = new ArrayList<>();
        draft.forEachReplicaOn(
                command.brokerId(),
                (topic, partition, replica) -> {
                    if (claim(replica.directoryId()).isEmpty() && !isLost(replica)) {
                        missing.add(
                                String.format(
                                        // The example comes last, because long messages are
                                        // shortened.
                                        "broker %1$d has started without its directory %2$s: stop the node and"
                                                + " mount that disk. If it is lost for good, run 'taffrail cluster"
                                                + " replace-disk %1$d'. It has replicas such as %3$s-%4$d",
                                        command.brokerId(),
                                        replica.directoryId(),
                                        topic.name(),
                                        partition.partition()));
                    }
                });
        return missing.stream().findFirst();
    }

    private boolean replacesLostDisk() {
        return command.replaceLostDisk()
                && command.directories().stream()
                        .allMatch(claim -> claim.storedBrokerEpoch().isEmpty());
    }

    private boolean isLost(ReplicaEntry replica) {
        return draft.ledger().lost().contains(replica.directoryId());
    }

    /** Replay only: returns false for an endpoint that its level did not store. */
    private boolean isSupported(Endpoint endpoint) {
        return switch (endpoint.kind()) {
            case KAFKA -> draft.supports(FeatureLevel.KAFKA_ENDPOINTS);
            case KAFKA_LISTENER -> draft.supports(FeatureLevel.KAFKA_LISTENERS);
            case API, RAFT, HTTP -> true;
        };
    }

    private BrokerEntry registered() {
        return new BrokerEntry(
                command.brokerId(),
                draft.at().index(),
                command.incarnationId(),
                command.endpoints().stream().filter(this::isSupported).toList(),
                command.rack(),
                command.directories().stream()
                        .map(claim ->
                                new BrokerEntry.Directory(claim.id(), staysOffline(claim.id())))
                        .toList(),
                command.minFeatureLevel(),
                command.maxFeatureLevel(),
                command.softwareVersion(),
                draft.timeMs(),
                true,
                false,
                false,
                before.map(BrokerEntry::decommissioning).orElse(false));
    }

    /**
     * Returns whether a failed directory stays offline. It need not, because the new process is
     * fenced until it has recovered every log (P18). For lower levels, see {@link DirectoryReturn}.
     */
    private boolean staysOffline(DirectoryId directory) {
        return wasOffline(directory) && !draft.supports(FeatureLevel.DIRECTORY_RETURN);
    }

    private boolean wasOffline(DirectoryId directory) {
        List<BrokerEntry.Directory> known = before.map(BrokerEntry::directories).orElse(List.of());
        return known.contains(new BrokerEntry.Directory(directory, true));
    }

    private void fenceReplica(TopicEntry topic, PartitionEntry partition, ReplicaEntry replica) {
        Optional<DirectoryClaim> claimed = claim(replica.directoryId());
        if (claimed.isEmpty()) {
            replaceByEmptyReplica(topic, partition, replica);
            return;
        }
        DirectoryClaim claim = claimed.get();
        draft.change(
                topic,
                partition,
                change -> {
                    if (isLost(replica)) { // not lost after all: its log is as before
                        change.fault(command.brokerId(), ReplicaFault.NONE);
                    }
                    if (isOldCopy(claim)) {
                        change.leaveIsrAndElr(command.brokerId());
                        change.fault(command.brokerId(), ReplicaFault.LOST);
                    } else if (lostNothing(claim, draft.rules(topic), replica)
                            && !yieldsAfterFailure(draft.rules(topic), partition, replica)) {
                        change.leaveIsr(command.brokerId());
                        if (failedUnflushed(draft.rules(topic), replica)
                                && partition.elr().contains(command.brokerId())) {
                            change.mayHaveLost(new PossibleLoss(PossibleLoss.Cause.FAILED_DISK));
                        }
                    } else {
                        change.leaveIsrAndElr(command.brokerId());
                    }
                });
    }

    /**
     * Replaces a replica whose directory is gone by an empty one on another disk. A replica on
     * another disk counts as another replica (P2).
     */
    private void replaceByEmptyReplica(TopicEntry topic, PartitionEntry partition, ReplicaEntry gone) {
        ReplicaLocation location = placer().add(command.brokerId());
        ReplicaEntry empty =
                new ReplicaEntry(
                        location.brokerId(),
                        location.directoryId(),
                        draft.rules(topic).flushOnCommit(),
                        ReplicaFault.NONE,
                        draft.at().index());
        boolean oldCopy = isOldCopy(claim(location.directoryId()).orElseThrow());
        draft.ledger(draft.ledger().withoutSuspect(partition, gone.brokerId()));
        draft.change(
                topic,
                partition,
                change -> {
                    change.leaveIsrAndElr(gone.brokerId());
                    change.replace(empty);
                    if (oldCopy) {
                        change.fault(gone.brokerId(), ReplicaFault.LOST);
                    }
                });
    }

    private ReplicaPlacer placer() {
        if (placer.isEmpty()) {
            placer = Optional.of(new ReplicaPlacer(draft.image()));
        }
        return placer.get();
    }

    /**
     * Returns whether the directory is an old copy of the disk. A broker stores its epoch before it
     * is unfenced, so a stored epoch below the last served one proves this (P2).
     */
    private boolean isOldCopy(DirectoryClaim claim) {
        Long served = draft.ledger().servedEpochs().get(claim.id());
        return served != null && claim.storedBrokerEpoch().orElse(-1) < served;
    }

    private boolean lostNothing(
            DirectoryClaim claim, TopicElectionSettings rules, ReplicaEntry replica) {
        OptionalLong lastEpoch =
                before.map(known -> OptionalLong.of(known.brokerEpoch()))
                        .orElse(OptionalLong.empty());
        boolean stoppedCleanly =
                lastEpoch.isPresent() && claim.cleanShutdownEpoch().equals(lastEpoch); // P3
        boolean acknowledgedIsOnDisk = rules.flushOnCommit() && replica.flushProven();
        return stoppedCleanly || claim.sameBoot() || acknowledgedIsOnDisk; // P21
    }

    /**
     * Returns whether a replica leaves the ELR to other members, because its failed disk may have
     * dropped records that it acknowledged without an fsync (P18).
     */
    private boolean yieldsAfterFailure(
            TopicElectionSettings rules, PartitionEntry partition, ReplicaEntry replica) {
        return draft.supports(FeatureLevel.DIRECTORY_RETURN)
                && failedUnflushed(rules, replica)
                && partition.isr().size() + partition.elr().size() > 1;
    }

    private boolean failedUnflushed(TopicElectionSettings rules, ReplicaEntry replica) {
        return wasOffline(replica.directoryId())
                && !(rules.flushOnCommit() && replica.flushProven());
    }

    private Optional<DirectoryClaim> claim(DirectoryId directory) {
        return command.directories().stream()
                .filter(claim -> claim.id().equals(directory))
                .findFirst();
    }
}
