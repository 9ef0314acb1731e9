// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.testing.NamedTests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ConsumePageTest {
    @Test
    void everyNamedTestExists() throws IOException {
        String page = Files.readString(Path.of("..", "docs", "internals", "consume.md"));

        assertThat(new NamedTests().missing(page)).isEmpty();
    }
}
