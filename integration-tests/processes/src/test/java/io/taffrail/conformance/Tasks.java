// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Results of the parts of tests that run in other threads. */
final class Tasks {
    private Tasks() {}

    /** Waits for a task, and throws its own failure, by which a report tells the kind. */
    @CanIgnoreReturnValue
    static <T> T resultOf(Future<T> task) throws Exception {
        try {
            return task.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw (Exception) e.getCause();
        }
    }
}
