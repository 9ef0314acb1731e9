// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.QueueServiceGrpc.QueueServiceBlockingStub;
import io.taffrail.api.v1.RefusedOutcome;
import io.taffrail.api.v1.SettleRequest;
import io.taffrail.api.v1.Task;
import io.taffrail.api.v1.WorkRequest;
import io.taffrail.api.v1.WorkResponse;
import io.taffrail.node.load.NodeChannel;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Worker on bare stubs. It lives as long as its channel. The name of a task is the first word of
 * its value.
 */
final class StubWorker {
    private final NodeChannel channel;
    private final String queue;
    private final Iterator<WorkResponse> responses;
    private String resume = "";

    StubWorker(NodeChannel channel, String queue, int maxTasks) {
        this.channel = channel;
        this.queue = queue;
        responses =
                stub(channel)
                        .work(
                                WorkRequest.newBuilder()
                                        .setQueue(queue)
                                        .setMaxTasks(maxTasks)
                                        .build());
    }

    /** Waits for that many tasks, and returns them by name. */
    Map<String, Task> take(int count) {
        Map<String, Task> tasks = new TreeMap<>();
        while (tasks.size() < count) {
            WorkResponse response = responses.next();
            resume = response.getResume();
            for (Task task : response.getTasksList()) {
                tasks.put(name(task.getRecord().getValue().toByteArray()), task);
            }
        }
        return tasks;
    }

    /** Takes these tasks, each {@code NAME ATTEMPT}, and returns their ids. */
    List<String> expect(String... attempts) {
        Map<String, Task> tasks = take(attempts.length);
        assertThat(tasks.entrySet())
                .map(each -> each.getKey() + " " + each.getValue().getAttempt())
                .containsExactlyInAnyOrder(attempts);
        return tasks.values().stream().map(Task::getId).toList();
    }

    void settle(SettleRequest.Builder outcomes) {
        assertThat(refusals(channel, queue, outcomes)).isEmpty();
    }

    void finish(List<String> ids) {
        settle(SettleRequest.newBuilder().addAllDone(ids));
    }

    /** Asks for no more tasks. */
    void stop() {
        settle(SettleRequest.newBuilder().setStop(resume));
    }

    private static QueueServiceBlockingStub stub(NodeChannel channel) {
        return QueueServiceGrpc.newBlockingStub(channel.channel())
                .withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    /** Reports outcomes, and returns those that the queue refuses. */
    static List<RefusedOutcome> refusals(
            NodeChannel channel, String queue, SettleRequest.Builder outcomes) {
        return stub(channel).settle(outcomes.setQueue(queue).build()).getRefusedList();
    }

    static String name(byte[] value) {
        return new String(value, UTF_8).split(" ", 2)[0];
    }
}
