// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.FileSystem;
import java.io.IOException;
import java.nio.file.Path;

/** Makes a closed data directory look as if an older release had used it last. */
public final class StoredFormat {
    private StoredFormat() {}

    public static void lower(FileSystem files, Path directory, int version) throws IOException {
        NodeProperties.read(files, directory)
                .orElseThrow()
                .withFormatVersion(version)
                .write(files, directory);
        BrokerState.read(files, directory).withHorizonsChecked(false).write(files, directory);
    }
}
