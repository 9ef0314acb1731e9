// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import java.util.function.Consumer;

/** Measurement of one operation of a log and of the bare file system. */
interface Scenario {
    /** Runs the measurements and passes on each finding as soon as it is complete. */
    void run(Settings settings, Consumer<Finding> findings) throws Exception;
}
