// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import java.io.IOException;

/**
 * Tells background work whether the disk has space for the copies that it writes, without using the
 * disk's reserve. Thread-safe.
 */
public interface BackgroundDiskBudget {
    /**
     * Checks that so many more bytes would leave the disk's reserve free. Others write too, so a
     * long copy asks again before each step.
     *
     * @throws io.taffrail.logstore.files.DiskFullException if they would not
     */
    void require(long bytes) throws IOException;
}
