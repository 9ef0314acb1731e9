// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import java.io.Closeable;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Machine that can be restarted, and whose disk can be attached again. No other process runs on it.
 */
public final class SimulatedMachine implements HostMachine {
    private int boots = 1;
    private int attachments = 1;

    void reboot() {
        boots++;
    }

    void attachDiskAgain() {
        attachments++;
    }

    @Override
    public Closeable lock(Path directory) {
        return () -> {};
    }

    @Override
    public Optional<String> bootId() {
        return Optional.of("boot-" + boots);
    }

    @Override
    public Optional<String> diskAttachment(Path directory) {
        return Optional.of(Integer.toString(attachments));
    }
}
