// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a directory with the layout of {@code /sys}. */
final class DiskAttachmentTest {
    @TempDir private Path sys;

    private Path device(String name, String directory) throws IOException {
        Path real = Files.createDirectories(sys.resolve("devices").resolve(directory));
        Files.createDirectories(sys.resolve("block"));
        Files.createSymbolicLink(sys.resolve("block").resolve(name), real);
        return real;
    }

    @Test
    void findsTheNumberOfADiskAndOfItsPartitions() throws IOException {
        Files.writeString(device("8:0", "sda").resolve("diskseq"), "12\n");
        device("8:1", "sda/sda1");
        device("259:65536", "old");
        Path block = sys.resolve("block");
        assertThat(DiskAttachment.of(block, 0x800)).contains("12");
        assertThat(DiskAttachment.of(block, 0x801)).contains("12");
        assertThat(DiskAttachment.of(block, 0x10010300L)).isEmpty(); // a kernel before 5.15
        assertThat(DiskAttachment.of(block, 0x2a)).isEmpty(); // no block device
    }

    @Test
    void askingTheSystemDoesNotFail() throws IOException {
        assertThat(DiskAttachment.of(sys)).isEqualTo(DiskAttachment.of(sys));
    }
}
