// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.TaskChange;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts the items and the failures in a response that has a result for each item. The status of
 * the call does not show them, because it is OK even if all items failed.
 *
 * @param failures number of failed items for each reason
 */
record ItemResultSummary(int items, SortedMap<String, Integer> failures) {
    /**
     * Reads the field {@code results}, whose elements are a status or have one in {@code error}.
     */
    static Optional<ItemResultSummary> of(Message response) {
        FieldDescriptor field = response.getDescriptorForType().findFieldByName("results");
        if (field == null) {
            return Optional.empty();
        }
        List<?> results = (List<?>) response.getField(field);
        SortedMap<String, Integer> failures = new TreeMap<>();
        for (Object result : results) {
            if (result instanceof TaskChange job) {
                if (!job.getChanged()) {
                    failures.merge("UNCHANGED", 1, Integer::sum);
                }
                continue;
            }
            Status status = statusOf((Message) result);
            if (status.getCode() != Code.OK_VALUE) {
                failures.merge(StatusTranslator.reason(status), 1, Integer::sum);
            }
        }
        return Optional.of(new ItemResultSummary(results.size(), failures));
    }

    private static Status statusOf(Message result) {
        return result instanceof Status status
                ? status
                : (Status) result.getField(result.getDescriptorForType().findFieldByName("error"));
    }

    int failed() {
        return failures.values().stream().mapToInt(Integer::intValue).sum();
    }
}
