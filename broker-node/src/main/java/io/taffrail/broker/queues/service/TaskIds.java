// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.TaskGrant;
import io.taffrail.broker.queues.decide.TaskId;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes the opaque texts that a worker gets: task ids, and the {@code resume} token
 * with which it continues on another stream. Each ends with a checksum that also covers the name of
 * its queue, because another queue would answer "finished" for a task that it does not know.
 */
final class TaskIds {
    private static final int TASK_BYTES = 40;
    private static final int RESUME_BYTES = 20;

    /** Length of a task's id. */
    static final int CHARACTERS = 59;

    /** Worker, and the last grant that it has received (Q4). */
    record Resume(long workerId, TaskGrant received) {}

    private final String queue;
    private final byte[] name;

    TaskIds(String queue) {
        this.queue = queue;
        this.name = queue.getBytes(UTF_8);
    }

    String of(TaskId id) {
        byte[] all = new byte[TASK_BYTES + Integer.BYTES];
        ByteBuffer bytes = ByteBuffer.wrap(all);
        id.partition().topicId().writeTo(bytes);
        return encode(
                all, bytes.putInt(id.partition().partition()).putLong(id.offset()), id.grant());
    }

    String of(Resume resume) {
        byte[] all = new byte[RESUME_BYTES + Integer.BYTES];
        return encode(all, ByteBuffer.wrap(all).putLong(resume.workerId()), resume.received());
    }

    TaskId task(String text, String field) throws RefusedException {
        ByteBuffer bytes = decode(text, TASK_BYTES, field, "the id of a task");
        return new TaskId(
                new PartitionId(TopicId.read(bytes), bytes.getInt()),
                bytes.getLong(),
                new TaskGrant(bytes.getInt(), bytes.getLong()));
    }

    Resume resume(String text, String field) throws RefusedException {
        ByteBuffer bytes = decode(text, RESUME_BYTES, field, "the resume of a worker");
        return new Resume(bytes.getLong(), new TaskGrant(bytes.getInt(), bytes.getLong()));
    }

    /** Fills the {@code rest} of the array {@code all}, and returns that as text. */
    private String encode(byte[] all, ByteBuffer rest, TaskGrant grant) {
        rest.putInt(grant.epoch()).putLong(grant.number());
        rest.putInt(checksum(all, rest.position()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(all);
    }

    private ByteBuffer decode(String text, int size, String field, String what)
            throws RefusedException {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            if (bytes.length == size + Integer.BYTES
                    && ByteBuffer.wrap(bytes).getInt(size) == checksum(bytes, size)) {
                return ByteBuffer.wrap(bytes);
            }
        } catch (IllegalArgumentException e) {
            // It is refused like any other text.
        }
        throw RefusedException.invalidArgument(
                field, "is not %s of queue %s".formatted(what, queue));
    }

    private int checksum(byte[] bytes, int size) {
        CRC32C crc = new CRC32C();
        crc.update(name);
        crc.update(bytes, 0, size);
        return (int) crc.getValue();
    }
}
