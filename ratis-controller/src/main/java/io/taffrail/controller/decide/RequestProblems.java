// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects the validation errors of a request, so that one response can name them all. */
final class RequestProblems {
    private final List<String> messages = new ArrayList<>();
    private String firstField = "";

    void add(String field, String message) {
        if (messages.isEmpty()) {
            firstField = field;
        }
        messages.add(message);
    }

    void addUnless(boolean holds, String field, String message) {
        if (!holds) {
            add(field, message);
        }
    }

    Optional<LogFailure> refusal() {
        return messages.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        LogFailure.of(LogError.INVALID_CONFIG, String.join("; ", messages))
                                .inField(firstField));
    }
}
