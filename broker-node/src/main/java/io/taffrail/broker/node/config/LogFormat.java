// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

/** Format of the process's own log lines. */
public enum LogFormat {
    /** Text for people. */
    TEXT,
    /** JSON for programs, one object in each line. */
    JSON
}
