// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.internal.v1.HoldQuestion;
import io.taffrail.api.internal.v1.HoldsRequest;
import io.taffrail.api.internal.v1.HoldsResponse;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.RetentionHold;
import io.taffrail.broker.coordinator.state.TombstoneHoldDecisions;
import io.taffrail.model.TopicId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tells a partition's leader, before it deletes by age, which offsets the queues and groups of one
 * coordinator still need (H1). For the coordinators' thread.
 *
 * <p>These answers do not wait for a commit. Otherwise a full disk, which refuses the coordinator's
 * writes, would stop the retention that frees it. What a failover may undo was done by a worker or
 * ended by an operator all the same.
 */
final class RetentionHoldAnswers {
    private RetentionHoldAnswers() {}

    static HoldsResponse answer(GroupCoordinator coordinator, HoldsRequest request) {
        Map<PartitionId, TombstoneHoldDecisions.Horizon> horizons = new TreeMap<>();
        for (HoldQuestion question : request.getQuestionsList()) {
            if (question.hasTombstones()) {
                horizons.put(
                        partitionOf(question),
                        new TombstoneHoldDecisions.Horizon(
                                question.getTombstones().getHorizon(),
                                question.getTombstones().getRetentionMs(),
                                new TreeMap<>(question.getEpochStartsMap())));
            }
        }
        TombstoneHoldDecisions.Needs groups =
                TombstoneHoldDecisions.needs(coordinator.state().table(), horizons);
        if (!groups.unchecked().isEmpty()) {
            coordinator.addUnlessBusy(new CoordinatorEvent.Horizons(horizons));
        }
        HoldsResponse.Builder response = HoldsResponse.newBuilder();
        for (int i = 0; i < request.getQuestionsCount(); i++) {
            HoldQuestion question = request.getQuestions(i);
            PartitionId partition = partitionOf(question);
            Optional<RetentionHold> hold =
                    question.hasTombstones()
                            ? Optional.ofNullable(groups.holds().get(partition))
                            : coordinator
                                    .queues()
                                    .holdOn(
                                            question.getTopic(),
                                            partition,
                                            new TreeMap<>(question.getEpochStartsMap()));
            if (hold.isPresent()) {
                response.addHoldsBuilder()
                        .setQuestion(i)
                        .setOffset(hold.get().offset())
                        .setHolder(hold.get().holder())
                        .setUnchecked(
                                question.hasTombstones() && groups.unchecked().contains(partition));
            }
        }
        return response.build();
    }

    private static PartitionId partitionOf(HoldQuestion question) {
        return new PartitionId(TopicId.parse(question.getTopicId()), question.getPartition());
    }
}
