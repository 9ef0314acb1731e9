// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

final class KnownSeedsTest {
    private static final String KNOWN = "Other.BUG 1\nPlantedBug.NO_TRUNCATION 4\n";

    private Path file;

    @BeforeEach
    void write(@TempDir Path folder) throws IOException {
        file = Files.writeString(folder.resolve("seeds"), KNOWN);
    }

    private long require(boolean searches, long finding) throws IOException {
        return new KnownSeeds(file, searches)
                .require(
                        PlantedBug.NO_TRUNCATION, LongStream.range(0, 10), seed -> seed == finding);
    }

    @Test
    void theSuiteOnlyReportsAStaleSeed() throws IOException {
        assertThat(require(false, 4)).isEqualTo(4);
        assertThatThrownBy(() -> require(false, 7))
                .isInstanceOf(TestAbortedException.class)
                .hasMessageContaining("PlantedBug.NO_TRUNCATION is stale");
        assertThat(file).hasContent(KNOWN);
    }

    @Test
    void theSoakReplacesAStaleSeed() throws IOException {
        assertThat(require(true, 7)).isEqualTo(7);
        assertThat(file).hasContent(KNOWN.replace('4', '7'));
    }

    @Test
    void theSoakFailsIfABugEscapes() {
        assertThatThrownBy(() -> require(true, 10)).isInstanceOf(AssertionError.class);
        assertThat(file).hasContent(KNOWN);
    }
}
