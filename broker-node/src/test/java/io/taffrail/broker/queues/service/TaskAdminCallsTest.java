// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static io.taffrail.api.v1.TaskState.TASK_STATE_DONE;
import static io.taffrail.api.v1.TaskState.TASK_STATE_HELD;
import static io.taffrail.api.v1.TaskState.TASK_STATE_UNKNOWN;
import static io.taffrail.api.v1.TaskState.TASK_STATE_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what a change reports about a job whose state has changed since the search for it. */
class TaskAdminCallsTest {
    private static TaskState reported(TaskState atSearch, TaskState atChange) {
        TaskSearch.Found found =
                new TaskSearch.Found(
                        TaskDescription.newBuilder().setState(atSearch).build(),
                        Optional.of(JobStep.getDefaultInstance()),
                        List.of());
        JobState changed =
                JobState.newBuilder()
                        .setDescription(TaskDescription.newBuilder().setState(atChange))
                        .build();
        return TaskAdminCalls.results(List.of(found), List.of(changed))
                .getResults(0)
                .getPreviousState();
    }

    @Test
    void aJobThatEndsDuringTheCallIsNotCalledDoneBecauseItsRecordMayHaveBeenAborted() {
        assertThat(reported(TASK_STATE_WAITING, TASK_STATE_DONE)).isEqualTo(TASK_STATE_UNKNOWN);
    }

    @Test
    void otherStatesAreThoseAtTheChange() {
        assertThat(reported(TASK_STATE_DONE, TASK_STATE_DONE)).isEqualTo(TASK_STATE_DONE);
        assertThat(reported(TASK_STATE_WAITING, TASK_STATE_HELD)).isEqualTo(TASK_STATE_HELD);
    }
}
