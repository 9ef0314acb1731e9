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
 * Decision on the registration of a broker process. The same command fences the previous process,
 * and the new one starts fenced (P1). Its broker epoch is the command's index in the controllers'
 * log, so broker epochs only rise. A process that repeats its registration gets the same epoch
 * again.
 *
 * <p>The broker leaves all ISRs. A restart may have cost it records that it had acknowledged, so
 * what its directory proves decides whether a replica may be in the ELR (P2, P3, P21):
 *
 * <pre>
 * directory                                 replica
 * stopped cleanly, or the kernel ran on     may be in the ELR
 * has all that it acknowledged fsynced      may be in the ELR
 * proves neither                            leaves the ELR, keeps its log
 * is an old copy of the disk                leaves the ELR, counts as lost
 * is missing, and may be replaced           is replaced by an empty replica
 * is missing otherwise                      the registration is refused
 * </pre>
 *
 * <p>A missing directory may be replaced if an operator has declared it lost, or if the broker
 * comes with empty disks and {@code auto.replace.lost.disk}. A directory that had failed is an
 * exception to the first line; see {@link #yieldsAfterFailure}.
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
        Optional<LogFailure> refusal = otherRefusal();
        if (refusal.isEmpty()) {
            refusal = missingDisk();
        }
        if (refusal.isPresent()) {
            return draft.refuse(refusal.get());
        }
        draft.put(registered());
        for (DirectoryClaim claim : command.directories()) {
            draft.ledger(draft.ledger().withSlow(claim.id(), false));
        }
        draft.forEachReplicaOn(command.brokerId(), this::fenceReplica);
        // This comes last, because fenceReplica asks which directories were declared lost.
        for (BrokerEntry.Directory directory : knownDirectories()) {
            draft.ledger(draft.ledger().withLost(directory.id(), false));
        }
        return draft.accept(new CommandReply.Registered(draft.at().index()));
    }

    /** Returns whether this very process is registered already, and only repeats its request. */
    private boolean isRegistered() {
        return before.isPresent() && before.get().incarnationId().equals(command.incarnationId());
    }

    private Optional<LogFailure> otherRefusal() {
        Optional<LogFailure> late = late();
        return late.isPresent() ? late : obstacle().map(RegisterDecision::impossible);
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
        if (before.isEmpty() || command.replaces().isEmpty()) {
            return Optional.empty();
        }
        long present = before.get().brokerEpoch();
        long replaced = command.replaces().getAsLong();
        if (replaced == present) {
            return Optional.empty();
        }
        return Optional.of(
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
        for (DirectoryClaim claim : command.directories()) {
            long storedEpoch = claim.storedBrokerEpoch().orElse(0);
            if (storedEpoch > draft.at().index()) {
                return Optional.of(
                        String.format(
                                "directory %s of broker %d was registered at entry %d, but"
                                        + " the controllers' log ends at %d: the"
                                        + " controllers have lost their state, or the"
                                        + " directory belongs to another cluster",
                                claim.id(), command.brokerId(), storedEpoch, draft.at().index()));
            }
        }
        return Optional.empty();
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
                        missing.add(describeMissing(topic, partition, replica));
                    }
                });
        return missing.stream().findFirst();
    }

    private String describeMissing(
            TopicEntry topic, PartitionEntry partition, ReplicaEntry replica) {
        // The example comes last, because long messages are shortened.
        return String.format(
                "broker %1$d has started without its directory %2$s: stop the node and"
                        + " mount that disk. If it is lost for good, run 'taffrail cluster"
                        + " replace-disk %1$d'. It has replicas such as %3$s-%4$d",
                command.brokerId(), replica.directoryId(), topic.name(), partition.partition());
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
        return knownDirectories().contains(new BrokerEntry.Directory(directory, true));
    }

    private List<BrokerEntry.Directory> knownDirectories() {
        return before.map(BrokerEntry::directories).orElse(List.of());
    }

    /** Takes a replica out of the ISR, and decides whether it may be in the ELR. */
    private void fenceReplica(TopicEntry topic, PartitionEntry partition, ReplicaEntry replica) {
        Optional<DirectoryClaim> claimed = claim(replica.directoryId());
        if (claimed.isEmpty()) {
            replaceByEmptyReplica(topic, partition, replica);
            return;
        }
        DirectoryClaim claim = claimed.get();
        TopicElectionSettings rules = draft.rules(topic);
        draft.change(
                topic, partition, change -> leaveIsr(change, claim, rules, partition, replica));
    }

    private void leaveIsr(
            PartitionChangeBuilder change,
            DirectoryClaim claim,
            TopicElectionSettings rules,
            PartitionEntry partition,
            ReplicaEntry replica) {
        int brokerId = command.brokerId();
        if (isLost(replica)) { // a disk that was declared lost is back, with its log
            change.fault(brokerId, ReplicaFault.NONE);
        }
        if (isOldCopy(claim)) {
            change.leaveIsrAndElr(brokerId);
            change.fault(brokerId, ReplicaFault.LOST);
            return;
        }
        if (!lostNothing(claim, rules, replica) || yieldsAfterFailure(rules, partition, replica)) {
            change.leaveIsrAndElr(brokerId);
            return;
        }
        change.leaveIsr(brokerId);
        if (failedUnflushed(rules, replica) && partition.elr().contains(brokerId)) {
            // It stays in the ELR, although its failed disk may have dropped records (I10).
            change.mayHaveLost(new PossibleLoss(PossibleLoss.Cause.FAILED_DISK));
        }
    }

    /**
     * Replaces a replica whose directory is gone by an empty one on another disk. A replica on
     * another disk counts as another replica (P2).
     */
    private void replaceByEmptyReplica(
            TopicEntry topic, PartitionEntry partition, ReplicaEntry gone) {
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

    /**
     * Returns whether the restart cannot have cost the replica an acknowledged record. A clean stop
     * has forced all logs, but its mark counts only with the broker's last epoch (P3). If only the
     * process died, the kernel still has the pages that were not forced (P21).
     */
    private boolean lostNothing(
            DirectoryClaim claim, TopicElectionSettings rules, ReplicaEntry replica) {
        boolean stoppedCleanly =
                before.isPresent()
                        && claim.cleanShutdownEpoch()
                                .equals(OptionalLong.of(before.get().brokerEpoch()));
        boolean acknowledgedIsOnDisk = rules.flushOnCommit() && replica.flushProven();
        return stoppedCleanly || claim.sameBoot() || acknowledgedIsOnDisk;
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
