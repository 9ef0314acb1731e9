// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.model.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Describes a stray: a log that the metadata no longer assigns to this broker, but may assign to it
 * again (P4).
 *
 * @param directory present directory of the log
 * @param age time that this process has known it as a stray; a restart begins at zero, so that a
 *     step of the clock cannot delete it early
 */
public record StrayLog(Path directory, Duration age) {
    static final String SUFFIX = ".stray";

    /** Returns the name that the directory had as a log. */
    String logName() {
        String name = directory.getFileName().toString();
        return name.substring(0, name.length() - SUFFIX.length());
    }

    /** Returns the partition, or empty if an operator has given the directory another name. */
    Optional<TopicPartition> partition() {
        try {
            return Optional.of(TopicPartition.parseDirectoryName(logName()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
