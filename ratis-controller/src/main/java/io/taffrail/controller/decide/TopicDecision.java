// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.TopicImage;
import java.util.Optional;

/** Decision on the deletion of a topic, and the lookup that all decisions on topics share. */
final class TopicDecision {
    private TopicDecision() {}

    static Decision delete(Draft draft, Command.DeleteTopic command) {
        Optional<TopicImage> topic = find(draft, command.name(), command.topicId());
        if (topic.isEmpty()) {
            return draft.refuse(unknown(command.name(), command.topicId()));
        }
        draft.ledger(draft.ledger().withoutTopic(topic.get()));
        TierSwitch.retire(draft, topic.get().topic().topicId());
        draft.add(new MetadataChange.TopicDeleted(topic.get().topic().topicId()));
        return draft.accept(new Reply.Done());
    }

    static Optional<TopicImage> find(Draft draft, String name, Optional<TopicId> topicId) {
        return draft.image()
                .topic(name)
                .filter(
                        topic ->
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
