// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.recovery;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.tier.TierMark;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Describes what the data directory of a stopped node contains: its identity, its copy of the
 * metadata, and the extent of each log. A cluster is recovered from the reports of the nodes that
 * have survived.
 *
 * @param featureLevel highest feature level that the node has seen in effect
 * @param inspectTimeMs time of the report. It makes each recovery from the same backup another
 *     cluster
 * @param controllerVersion last entry of the node's copy of the controllers' log; empty if it has
 *     no usable one
 * @param brokerEpoch epoch of the last registration; empty if the node never was a broker
 * @param appliedMetadata newest metadata for which the broker has created all its logs (P4)
 */
public record SurvivingNodeReport(
        String clusterId,
        int nodeId,
        DirectoryId directoryId,
        int featureLevel,
        long inspectTimeMs,
        Optional<MetadataVersion> controllerVersion,
        OptionalLong brokerEpoch,
        MetadataVersion appliedMetadata,
        List<Log> logs) {

    /**
     * Extent of one log.
     *
     * @param lastEpoch leader epoch of the last valid entry; -1 if there is none
     * @param damaged whether the log may lack records that it has acknowledged
     */
    public record Log(
            TopicPartition partition,
            long startOffset,
            long endOffset,
            int lastEpoch,
            boolean damaged,
            Optional<TierMark> tier) {
        /** Creates the extent of a log that is not tiered. */
        public Log(
                TopicPartition partition,
                long startOffset,
                long endOffset,
                int lastEpoch,
                boolean damaged) {
            this(partition, startOffset, endOffset, lastEpoch, damaged, Optional.empty());
        }

        /** Creates the extent of a log without known damage. */
        public Log(TopicPartition partition, long startOffset, long endOffset, int lastEpoch) {
            this(partition, startOffset, endOffset, lastEpoch, false);
        }
    }

    public SurvivingNodeReport {
        logs =
                logs.stream()
                        .sorted(Comparator.comparing(log -> log.partition().directoryName()))
                        .toList();
    }

    /** Returns whether both reports show the same contents, whenever they were made. */
    public boolean showsSameAs(SurvivingNodeReport other) {
        return equals(
                new SurvivingNodeReport(
                        other.clusterId,
                        other.nodeId,
                        other.directoryId,
                        other.featureLevel,
                        inspectTimeMs,
                        other.controllerVersion,
                        other.brokerEpoch,
                        other.appliedMetadata,
                        other.logs));
    }
}
