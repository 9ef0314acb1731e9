// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.logstore.files.TooManyOpenFilesException;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * Actions and faults that tests have added to the disk's operations. Also read without the disk's
 * lock.
 */
final class Hooks {
    volatile DiskHook beforeForce = DiskHook.NONE;
    volatile DiskHook beforeWrite = DiskHook.NONE;
    volatile Predicate<Path> ignoredForces = path -> false;
    volatile Predicate<Path> refusedDescriptors = path -> false;
    volatile boolean directorySyncsIgnored;

    void requireDescriptor(Path path) throws TooManyOpenFilesException {
        if (refusedDescriptors.test(path)) {
            throw new TooManyOpenFilesException(path + ": Too many open files", null);
        }
    }
}
