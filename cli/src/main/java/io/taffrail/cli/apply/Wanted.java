// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.apply;

import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.Quota;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Topics, rules and quotas that a file names, in its order. */
record Wanted(List<At<Topic>> topics, List<At<AccessRule>> rules, List<At<Quota>> quotas) {
    /** Value with its line in the file, from 1. */
    record At<T>(int line, T value) {}

    /**
     * Topic, of which only the named parts count.
     *
     * @param config valid settings by name, without units
     */
    record Topic(
            String name,
            Optional<At<Integer>> partitions,
            Optional<At<Integer>> replicationFactor,
            Map<String, At<String>> config) {}
}
