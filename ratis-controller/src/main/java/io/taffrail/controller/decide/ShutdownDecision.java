// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.BeginControlledShutdown;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Optional;

/**
 * Begins a broker's controlled shutdown: the broker leaves every ISR, and other replicas take over
 * its leaderships (P11). It also tells whether the broker should wait, because a partition would
 * reject writes without it.
 */
public final class ShutdownDecision {
    private ShutdownDecision() {}

    static CommandResult decide(DecisionBuilder draft, BeginControlledShutdown command) {
        Optional<LogFailure> stale = draft.staleBroker(command.brokerId(), command.brokerEpoch());
        if (stale.isPresent()) {
            return draft.refuse(stale.get());
        }
        BrokerEntry broker = draft.image().broker(command.brokerId()).orElseThrow();
        if (!broker.shuttingDown()) {
            draft.put(broker.withShuttingDown(true));
            LivenessDecision.leaveAll(draft, command.brokerId());
        }
        return draft.accept(new CommandReply.Done());
    }

    /**
     * Returns whether a broker should wait before it stops. This is the case if a partition would
     * reject writes without it, while enough other replicas are alive that could still join the
     * ISR.
     */
    public static boolean isMissedBy(MetadataImage image, int brokerId) {
        for (var topicId : image.topicIdsByName().values()) {
            TopicImage topic = image.topic(topicId).orElseThrow();
            for (PartitionEntry partition : topic.partitions()) {
                if (partition.isr().contains(brokerId) && isMissed(image, partition, brokerId)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isMissed(MetadataImage image, PartitionEntry partition, int brokerId) {
        int left = partition.isr().size() - 1;
        int needed = partition.effectiveMinIsr();
        boolean writable = partition.leader().isPresent() && left + 1 >= needed;
        return writable && left < needed && couldHold(image, partition, brokerId) >= needed;
    }

    private static long couldHold(MetadataImage image, PartitionEntry partition, int without) {
        return partition.replicas().stream()
                .filter(replica -> replica.brokerId() != without)
                .filter(replica ->
                        image.broker(replica.brokerId()).filter(BrokerEntry::active).isPresent())
                .count();
    }
}
