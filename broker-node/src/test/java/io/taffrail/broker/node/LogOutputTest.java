// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class LogOutputTest {
    @Test
    @Timeout(30)
    void callersPassAnOutputThatHangsAndItKeepsTheFirstLines() throws IOException {
        ByteArrayOutputStream target = new ByteArrayOutputStream();
        List<Runnable> hung = new ArrayList<>();
        LogOutput output = new LogOutput(target, hung::add);

        for (int i = 0; i < 5_000; i++) {
            output.write("%-1024d".formatted(i).getBytes(UTF_8));
        }
        hung.forEach(Runnable::run);

        assertThat(target.size()).isEqualTo(1 << 20);
        assertThat(target.toString(UTF_8).strip()).startsWith("0 ").endsWith(" 1023");
    }
}
