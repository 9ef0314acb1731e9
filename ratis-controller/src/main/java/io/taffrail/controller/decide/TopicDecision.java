// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.tier.BackupChange;
import java.util.Optional;

/** Decision on the deletion of a topic, and the lookup that all decisions on topics share. */
final class TopicDecision {
    private TopicDecision() {}

    static CommandResult delete(DecisionBuilder draft, MetadataCommand.DeleteTopic command) {
        Optional<TopicImage> topic = find(draft, command.name(), command.topicId());
        if (topic.isEmpty()) {
            return draft.refuse(unknown(command.name(), command.topicId()));
        }
        Optional<LogFailure> exclusion = PointRestoreDecision.exclusion(draft);
        if (exclusion.isPresent()) {
            return draft.refuse(exclusion.get());
        }
        remove(draft, topic.get());
        return draft.accept(new CommandReply.Done());
    }

    static void remove(DecisionBuilder draft, TopicImage topic) {
        TopicId topicId = topic.topic().topicId();
        draft.ledger(draft.ledger().withoutTopic(topic));
        TierSwitch.retire(draft, topicId);
        draft.image()
                .tiers()
                .backups()
                .unfilledOf(topicId)
                .keySet()
                .forEach(partition ->
                        draft.add(new BackupChange.Filling(topicId, partition, Optional.empty())));
        draft.add(new MetadataChange.TopicDeleted(topicId));
    }

    static Optional<TopicImage> find(
            DecisionBuilder draft, String name, Optional<TopicId> topicId) {
        return draft.image()
                .topic(name)
                .filter(topic ->
                        topicId.isEmpty() || topicId.get().equals(topic.topic().topicId()));
    }

    static LogFailure unknown(String name, Optional<TopicId> topicId) {
        return LogFailure.of(
                LogError.UNKNOWN_TOPIC,
                "there is no topic '"
                        + name
                        + "'"
                        + topicId.map(id -> " with the id " + id).orElse(""));
    }
}
