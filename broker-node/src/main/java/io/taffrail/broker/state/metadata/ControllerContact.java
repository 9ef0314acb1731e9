// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

/** Contact with the active controller, apart from the metadata feed. Thread-safe. */
public interface ControllerContact {
    /**
     * Returns how many answers have arrived. While this number stays the same, there is no contact.
     */
    long answers();

    /** Returns the commit index in the active controller's last answer. */
    long committedIndex();
}
