// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs the tests in Python, which use only stubs generated from the {@code .proto} files. They are
 * the modules {@code test_*.py} among the resources.
 */
@ExtendWith(SharedNode.class)
@Tag("clients")
class PythonClientIT {
    @Test
    void passes(NodeProcess node) throws IOException {
        Command.Outcome outcome = Python.ready().testAll(node.api().toString());
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    }
}
