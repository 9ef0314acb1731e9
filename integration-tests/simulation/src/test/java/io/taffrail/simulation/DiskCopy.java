// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Snapshot of all files below a directory, as a storage system takes it while processes run. */
public record DiskCopy(List<Path> directories, Map<Path, byte[]> files) {
    static DiskCopy of(SimulatedDisk disk, Path directory) throws IOException {
        DiskCopy copy = new DiskCopy(new ArrayList<>(), new LinkedHashMap<>());
        copy.add(disk, directory);
        return copy;
    }

    private void add(SimulatedDisk disk, Path directory) throws IOException {
        directories.add(directory);
        for (Path path : disk.list(directory)) {
            if (disk.isDirectory(path)) {
                add(disk, path);
            } else {
                files.put(path, disk.contents(path));
            }
        }
    }

    /** Writes all files. They are durable when this returns. */
    void writeTo(FileSystem disk) throws IOException {
        for (Path directory : directories) {
            disk.createDirectories(directory);
        }
        for (Map.Entry<Path, byte[]> each : files.entrySet()) {
            try (LogFile file = disk.open(each.getKey(), OpenMode.CREATE)) {
                file.write(0, ByteBuffer.wrap(each.getValue()));
                file.force();
            }
        }
        for (Path directory : directories) {
            disk.syncDirectory(directory);
        }
        disk.syncDirectory(directories.get(0).getParent());
    }
}
