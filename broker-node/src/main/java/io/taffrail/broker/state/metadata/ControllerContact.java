// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

/**
 * Tells {@code MetadataFollower} what this broker has heard from the active controller outside the
 * metadata feed, so that it can detect a feed that is stuck. Thread-safe.
 */
public interface ControllerContact {
    /**
     * Returns how many answers have arrived. While this number stays the same, there is no contact.
     */
    long answers();

    /** Returns the commit index in the active controller's last answer. */
    long committedIndex();
}
