// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.internal.v1.PollTasks;
import io.taffrail.api.internal.v1.PolledTasks;
import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.api.v1.Task;
import io.taffrail.api.v1.WorkResponse;
import io.taffrail.broker.coordinator.GroupTranslator;
import io.taffrail.broker.queues.decide.TaskDelivery;
import io.taffrail.broker.queues.decide.TaskGrant;
import io.taffrail.broker.queues.decide.WorkerIdentity;
import io.taffrail.broker.queues.decide.WorkerPoll;
import io.taffrail.model.RefusedException;
import java.util.Optional;

/** Translator between the messages of workers and the model of the coordinator. */
final class WorkTranslator {
    private WorkTranslator() {}

    static Optional<String> principal(QueueRequest request) {
        return GroupTranslator.unlessEmpty(request.getPrincipal());
    }

    static WorkerIdentity holder(QueueRequest request, String resume) throws RefusedException {
        return new WorkerIdentity(
                new TaskIds(request.getQueue()).resume(resume, "resume").workerId(),
                principal(request));
    }

    static WorkerPoll toPoll(QueueRequest request) throws RefusedException {
        PollTasks poll = request.getPoll();
        TaskIds.Resume resume = new TaskIds(request.getQueue()).resume(poll.getResume(), "resume");
        return new WorkerPoll(
                new WorkerIdentity(resume.workerId(), principal(request)),
                poll.getStream(),
                poll.getMaxTasks(),
                poll.getMaxBytes(),
                resume.received(),
                poll.getEnds(),
                poll.getName());
    }

    static QueueResponse toProto(String queue, TaskDelivery delivery) {
        TaskIds ids = new TaskIds(queue);
        WorkResponse.Builder response = WorkResponse.newBuilder();
        TaskGrant received = delivery.poll().received();
        for (TaskDelivery.AssignedTask task : delivery.tasks()) {
            TaskContent content = TaskContent.of(task.record());
            response.addTasks(
                    Task.newBuilder()
                            .setId(ids.of(task.id()))
                            .setTopic(content.topic())
                            .setPartition(task.id().partition().partition())
                            .setRecord(content.record())
                            .setAttempt(task.attempt()));
            received = task.id().grant();
        }
        delivery.lost().forEach(id -> response.addLost(ids.of(id)));
        response.setResume(
                ids.of(new TaskIds.Resume(delivery.poll().holder().workerId(), received)));
        return QueueResponse.newBuilder()
                .setPoll(
                        PolledTasks.newBuilder()
                                .setResponse(response)
                                .setStopped(delivery.stopped())
                                .setIdle(delivery.idle()))
                .build();
    }
}
