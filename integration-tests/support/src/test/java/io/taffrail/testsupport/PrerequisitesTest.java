// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

class PrerequisitesTest {
    @Test
    void aMissingToolSkipsTheTestOnlyOutsideOfCi() {
        assertThatThrownBy(
                        () -> {
                            throw Prerequisites.missing("no helm", false);
                        })
                .isInstanceOf(TestAbortedException.class);
        assertThat(Prerequisites.missing("no helm", true))
                .isInstanceOf(EnvironmentFailure.class)
                .hasMessageContaining("no helm");
    }
}
