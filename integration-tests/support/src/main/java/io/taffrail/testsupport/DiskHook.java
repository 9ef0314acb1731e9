// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.io.IOException;
import java.nio.file.Path;

/** Action before an operation on a file. Runs on the caller's thread, without the disk's lock. */
@FunctionalInterface
public interface DiskHook {
    /** Does nothing. */
    DiskHook NONE = path -> {};

    /** Called before the operation. May block to delay it, or throw an exception to fail it. */
    void before(Path path) throws IOException;
}
