// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.yaml;

import java.util.OptionalInt;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/**
 * Thrown if a text is not YAML. The message says what the parser was doing and what it found.
 * Unlike SnakeYAML's, it quotes no lines, because the file may be a secret that was named by
 * mistake.
 */
public final class InvalidYamlException extends Exception {
    private static final long serialVersionUID = 1;
    private final Integer line; // null if unknown
    private final String context;
    private final String problem;

    InvalidYamlException(YAMLException e) {
        if (e instanceof MarkedYAMLException marked) {
            line = marked.getProblemMark() == null ? null : marked.getProblemMark().getLine() + 1;
            context = marked.getContext() == null ? "" : marked.getContext() + ", ";
            problem = marked.getProblem();
        } else {
            line = null;
            context = "";
            problem = e.getMessage();
        }
    }

    /** Returns the line at which the parser stopped, from 1. */
    public OptionalInt line() {
        return line == null ? OptionalInt.empty() : OptionalInt.of(line);
    }

    /** Returns only what the parser found. */
    public String problem() {
        return problem;
    }

    @Override
    public String getMessage() {
        return context + problem;
    }
}
