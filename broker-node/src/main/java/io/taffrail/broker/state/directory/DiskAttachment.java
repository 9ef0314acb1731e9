// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Reads the number ({@code diskseq}) that Linux, since 5.15, gives a disk each time that it is
 * attached. A broker uses it to notice that its disk was attached again although the machine did
 * not reboot.
 */
final class DiskAttachment {
    private static final Path BLOCK_DEVICES = Path.of("/sys/dev/block");

    private DiskAttachment() {}

    /** Returns the number for the disk that holds {@code directory}, if there is one. */
    static Optional<String> of(Path directory) throws IOException {
        if (!Files.isDirectory(BLOCK_DEVICES)) {
            return Optional.empty();
        }
        return of(BLOCK_DEVICES, ((Number) Files.getAttribute(directory, "unix:dev")).longValue());
    }

    /**
     * Returns the number for a device.
     *
     * @param device device number as in stat(2): bits 0 to 7 and 20 to 43 are the minor number, all
     *     others the major number
     */
    static Optional<String> of(Path blockDevices, long device) throws IOException {
        long major = (device >>> 8 & 0xfff) | (device >>> 32 & ~0xfffL);
        long minor = (device & 0xff) | (device >>> 12 & 0xffffff00L);
        Path disk = blockDevices.resolve(major + ":" + minor);
        if (!Files.exists(disk)) {
            return Optional.empty(); // not a block device of its own, as with btrfs and overlays
        }
        Path real = disk.toRealPath(); // a partition's directory is in that of its disk
        for (Path candidate : List.of(real, real.getParent())) {
            Path number = candidate.resolve("diskseq");
            if (Files.isReadable(number)) {
                return Optional.of(Files.readString(number).strip());
            }
        }
        return Optional.empty();
    }
}
