// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import java.time.Duration;

/**
 * Detects that the metadata feed from a controller no longer advances. An open stream proves
 * nothing: a controller that is disconnected from the others still serves its feed, but sends
 * nothing new (P6). Times are in nanoseconds of one clock.
 */
final class MetadataStallDetector {
    private static final long PATIENCE = Duration.ofSeconds(1).toNanos();

    private long index = -1;
    private long movedAt;
    private long answers = -1;
    private long answeredAt;

    MetadataStallDetector(long now) {
        movedAt = now;
        answeredAt = now;
    }

    /**
     * Returns whether the feed has not advanced for {@link #PATIENCE}, although the active
     * controller is further or has not answered for as long. Must be called often, because it also
     * records the progress.
     *
     * @param appliedIndex index of the last metadata from the feed that was applied
     */
    boolean isStuck(long now, long appliedIndex, ControllerContact contact) {
        if (appliedIndex > index) {
            index = appliedIndex;
            movedAt = now;
        }
        if (contact.answers() > answers) {
            answers = contact.answers();
            answeredAt = now;
        }
        boolean outOfTouch = now - answeredAt >= PATIENCE;
        boolean behind = contact.committedIndex() > index;
        return (outOfTouch || behind) && now - movedAt >= PATIENCE;
    }
}
