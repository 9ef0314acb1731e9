// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testseed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Group;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterContainer;

/** Tests the module test-seed from here, because all modules wait for that one. */
@SuppressWarnings("ClassCanBeStatic") // jqwik needs inner classes as groups
class PropertySeedsTest {
    private static final List<Long> FIRST = new ArrayList<>();
    private static final List<Long> SECOND = new ArrayList<>();

    @Group
    class FirstRun {
        @Property(tries = 10, edgeCases = EdgeCasesMode.NONE)
        void draws(@ForAll long value) {
            FIRST.add(value);
        }
    }

    @Group
    class SecondRun {
        @Property(tries = 10, edgeCases = EdgeCasesMode.NONE)
        void draws(@ForAll long value) {
            SECOND.add(value);
        }
    }

    @AfterContainer
    static void bothRunsOfAPropertyDrewTheSameValues() {
        assertThat(FIRST).hasSize(10).isEqualTo(SECOND);
    }

    @Example
    void propertiesHaveDifferentSeeds() {
        assertThat(PropertySeeds.seedOf("one")).isNotEqualTo(PropertySeeds.seedOf("another"));
    }
}
