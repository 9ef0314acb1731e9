// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.logstore.journal.JournalStatus;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.RackRisks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds health notices, which describe states that leave a cluster healthy but that its operator
 * should know: an upgrade that is not finalized, a rack that the cluster cannot do without, and a
 * journal that is not in use.
 */
final class HealthNotices {
    private HealthNotices() {}

    /** Returns a notice if a broker supports a higher feature level than the cluster uses. */
    static Optional<HealthProblem> ofUpgrade(MetadataImage image) {
        int newest =
                image.brokers().stream().mapToInt(BrokerEntry::maxFeatureLevel).max().orElse(0);
        if (newest <= image.featureLevel()) {
            return newest >= FeatureLevel.STORED_RETENTION && image.hasTopicWithoutStoredDefaults()
                    ? notice(
                            HealthKind.UPGRADE_NOT_FINALIZED,
                            "a recovery has interrupted the upgrade",
                            "some topics still take their retention from the nodes' configuration. Run 'taffrail cluster finalize'")
                    : Optional.empty();
        }
        List<Integer> older =
                image.brokers().stream()
                        .filter(broker -> broker.maxFeatureLevel() < newest)
                        .map(BrokerEntry::brokerId)
                        .toList();
        return notice(
                HealthKind.UPGRADE_NOT_FINALIZED,
                "the upgrade from feature level %d to %d is not finalized"
                        .formatted(image.featureLevel(), newest),
                "the features of the new version are off. "
                        + (older.isEmpty() ? "Run" : "Upgrade the brokers " + older + ", then run")
                        + " 'taffrail cluster finalize'. No rollback is possible after that");
    }

    /** Returns the notices about racks that the cluster cannot do without. */
    static List<HealthProblem> ofRacks(MetadataImage image, List<Integer> controllerIds) {
        Map<Integer, String> racks = new HashMap<>();
        image.brokers().forEach(broker -> racks.put(broker.brokerId(), broker.rack().orElse("")));
        if (racks.values().stream().allMatch(String::isEmpty)) {
            return List.of(); // saves the walk over all partitions
        }
        RackRisks found = new RackRisks(racks, controllerIds);
        image.forEachPartition(each ->
                found.addPartition(
                        image.topic(each.topicId()).orElseThrow().topic().name(),
                        each.partition(),
                        each.target(),
                        each.effectiveMinIsr()));
        return found.risks().stream()
                .map(risk -> HealthKind.RACK_RISK.problem(risk.summary(), risk.advice()))
                .toList();
    }

    static Optional<HealthProblem> ofJournal(int brokerId, JournalStatus.State state) {
        String journal = "the journal of broker " + brokerId;
        String effect = "each log needs its own fsyncs, so writes are slower. ";
        String restart = effect + "Check the disk, and restart the node. Never delete the journal";
        return switch (state) {
            case OFF, IN_USE -> Optional.empty();
            case FULL ->
                    notice(
                            HealthKind.JOURNAL_NOT_IN_USE,
                            journal + " is full",
                            effect + "If this lasts, free some disk space or raise journal.bytes");
            case FAILED -> notice(HealthKind.JOURNAL_NOT_IN_USE, journal + " has failed", restart);
            case KEPT ->
                    notice(
                            HealthKind.JOURNAL_NOT_IN_USE,
                            journal + " is kept for the next start after an I/O error",
                            restart);
        };
    }

    private static Optional<HealthProblem> notice(HealthKind kind, String summary, String advice) {
        return Optional.of(kind.problem(summary, advice));
    }
}
