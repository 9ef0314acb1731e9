// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.util.List;

/** Thrown if the configuration is invalid. The message lists all errors, one in each line. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1;

    private final transient List<String> problems;

    ConfigException(List<String> problems) {
        super("the configuration is invalid:\n  " + String.join("\n  ", problems));
        this.problems = List.copyOf(problems);
    }

    /** Returns the errors, each as one sentence. */
    public List<String> problems() {
        return problems;
    }
}
