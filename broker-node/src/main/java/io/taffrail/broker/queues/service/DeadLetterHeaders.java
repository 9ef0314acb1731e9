// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.taffrail.api.BoundedText;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskName;
import io.taffrail.api.v1.TaskState;
import java.util.Optional;

/**
 * Defines and reads the headers in which a dead letter names its original record, its attempts and
 * its error. Anyone may write to a dead-letter topic, so they may be missing or malformed.
 */
final class DeadLetterHeaders {
    static final String TOPIC = "taffrail-origin-topic";
    static final String PARTITION = "taffrail-origin-partition";
    static final String OFFSET = "taffrail-origin-offset";
    static final String TIMESTAMP = "taffrail-origin-timestamp";
    static final String ATTEMPTS = "taffrail-attempts";
    static final String ERROR = "taffrail-error";
    static final int MAX_ERROR_BYTES = 1_000;

    private DeadLetterHeaders() {}

    /** Returns the letter's job, if that is one of this topic. */
    static Optional<TaskName> origin(TaskContent letter, String topic) {
        return text(letter, TOPIC)
                .filter(topic::equals)
                .flatMap(same -> text(letter, PARTITION))
                .map(Ints::tryParse)
                .filter(partition -> partition >= 0)
                .flatMap(partition ->
                        text(letter, OFFSET)
                                .map(Longs::tryParse)
                                .filter(offset -> offset >= 0)
                                .map(offset ->
                                        TaskName.newBuilder()
                                                .setTopic(topic)
                                                .setPartition(partition)
                                                .setOffset(offset)
                                                .build()));
    }

    /** Returns the timestamp of the job, which tells it from a former one with its name. */
    static Optional<Long> originTimeMs(TaskContent letter) {
        return text(letter, TIMESTAMP).map(Longs::tryParse);
    }

    static Optional<Integer> attempts(TaskContent letter) {
        return text(letter, ATTEMPTS).map(Ints::tryParse);
    }

    static void describe(TaskContent letter, String topic, TaskDescription.Builder job) {
        origin(letter, topic).ifPresent(job::setName);
        if (job.getState() == TaskState.TASK_STATE_DEAD) {
            attempts(letter).ifPresent(job::setAttempts);
        }
        if (job.getLastError().isEmpty()) {
            text(letter, ERROR)
                    .ifPresent(error -> job.setLastError(BoundedText.cut(error, MAX_ERROR_BYTES)));
        }
    }

    private static Optional<String> text(TaskContent letter, String key) {
        return letter.header(key).map(ByteString::toStringUtf8);
    }
}
