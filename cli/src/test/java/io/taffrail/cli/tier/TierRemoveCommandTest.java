// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Cli;
import io.taffrail.model.tier.TierId;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tier remove} on a directory. */
class TierRemoveCommandTest {
    @Test
    void aTakeOverDuringTheQuestionStopsTheRemoval(@TempDir Path store) throws IOException {
        String tier = TierId.derivedFrom("old").toString();
        Path object = create(store.resolve(tier + "/data/0/0000000000-000000000001.data"));
        InputStream answer =
                new FilterInputStream(new ByteArrayInputStream("y\n".getBytes(UTF_8))) {
                    @Override
                    public int read(byte[] to, int at, int length) throws IOException {
                        create(store.resolve(tier + "/taken-over/" + TierId.derivedFrom("next")));
                        return super.read(to, at, length);
                    }
                };

        Cli.Result result =
                Cli.runTyped(
                        answer,
                        "tier",
                        "remove",
                        store.toString(),
                        "--tier",
                        tier,
                        "--accept-loss");

        assertThat(result.err()).contains("[y/N]", "needs its objects");
        assertThat(object).exists();
    }

    private static Path create(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, "x");
    }
}
