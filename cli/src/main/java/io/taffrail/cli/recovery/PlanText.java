// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import io.taffrail.cli.TextTable;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.RecoveryReview;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Formats the surviving nodes' reports and the plan of a cluster's disaster recovery ({@code
 * taffrail recovery}) as text for the operator.
 */
final class PlanText {
    private PlanText() {}

    static TextTable nodes(List<SurvivingNodeReport> reports) {
        TextTable table = new TextTable("NODE", "TERM", "INDEX", "LOGS", "CLUSTER", "DIRECTORY");
        for (SurvivingNodeReport node : reports) {
            Optional<MetadataVersion> version = node.controllerVersion();
            table.row(
                    node.nodeId(),
                    version.<Object>map(MetadataVersion::term).orElse(""),
                    version.<Object>map(MetadataVersion::index).orElse(""),
                    node.logs().size(),
                    node.clusterId(),
                    node.directoryId());
        }
        return table;
    }

    static String of(RecoveryRequest request, RecoveryReview review) {
        List<String> lines = new ArrayList<>(nodes(request.survivors()).lines());
        lines.add("");
        lines.add(
                "Node %d becomes the only controller. Changes of settings, users, rules and quotas after %s are lost."
                        .formatted(
                                request.newestController().nodeId(),
                                Instant.ofEpochMilli(review.metadataTimeMs())
                                        .truncatedTo(ChronoUnit.SECONDS)));
        if (!review.lostBrokerIds().isEmpty()) {
            lines.add(
                    "Brokers without a report: %s. Their disks count as lost, and can never join again."
                            .formatted(ranges(review.lostBrokerIds())));
        }
        if (request.mayLackChanges()) {
            lines.add(
                    "A broker may have had a longer retention, so retention is switched off for all topics. Set it again with 'taffrail topic alter'.");
        }
        review.formerRetention()
                .forEach((topic, settings) -> lines.add("  " + topic + " had " + settings));
        if (!review.findings().isEmpty()) {
            TextTable table = new TextTable("TOPIC", "PARTITIONS", "FINDING");
            review.findings()
                    .forEach(each ->
                            table.row(each.topic(), ranges(each.partitions()), meaning(each)));
            lines.add("");
            lines.addAll(table.lines());
        }
        lines.add("");
        lines.add(
                "Nothing was changed. To recover, run 'taffrail recovery apply' on each of these nodes with");
        lines.add("--confirm " + request.newClusterId());
        return String.join("\n", lines) + "\n";
    }

    private static String meaning(RecoveryReview.Finding finding) {
        return switch (finding.kind()) {
            case UNKNOWN_TOPIC ->
                    "unknown topic: it is created from its logs, without its former settings";
            case UNKNOWN_PARTITIONS -> "unknown partitions: they are added";
            case DELETED_TOPIC ->
                    "deleted topic: a later one has its name, so the logs with the id "
                            + finding.topicId()
                            + " will be deleted";
            case NO_REPLICA -> "no replica is left: no leader until an unclean election";
            case MAY_LACK_RECORDS ->
                    "may lack records: the lost replicas alone could acknowledge some";
            case DAMAGED_REPLICA ->
                    "damaged replica: its log or journal may lack acknowledged records";
        };
    }

    /** Returns ascending numbers in a form such as {@code 0-3,7}. */
    private static String ranges(List<Integer> numbers) {
        List<String> ranges = new ArrayList<>();
        int first = 0;
        for (int i = 0; i < numbers.size(); i++) {
            if (i + 1 == numbers.size() || numbers.get(i + 1) != numbers.get(i) + 1) {
                ranges.add(
                        first == i
                                ? numbers.get(i).toString()
                                : numbers.get(first) + "-" + numbers.get(i));
                first = i + 1;
            }
        }
        return String.join(",", ranges);
    }
}
