// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.client.admin.TaskName;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a command-line argument that names a job in a work queue, as TOPIC/PARTITION/OFFSET. */
final class JobName implements ITypeConverter<TaskName> {
    static final String FORM = "A job is TOPIC/PARTITION/OFFSET, such as emails/0/42.";

    /** Returns the names with a key that their jobs must have, if one is given. */
    static List<TaskName> withKey(List<TaskName> jobs, String key) {
        return key == null ? jobs : jobs.stream().map(job -> job.withKey(key)).toList();
    }

    @Override
    public TaskName convert(String text) {
        try {
            return TaskName.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
