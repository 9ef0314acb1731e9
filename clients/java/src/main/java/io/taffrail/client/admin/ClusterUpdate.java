// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.cluster.MetadataVersion;
import java.util.List;

/**
 * Group of events that a {@link ClusterWatch} reports together.
 *
 * @param version version of the metadata that the broker had applied
 * @param initialComplete whether the initial state is complete with this update. Discard everything
 *     that was not reported since the watch started, or since the last update with {@code
 *     restarted}.
 * @param restarted whether the watch starts again with this update, because its connection broke.
 *     The complete state is then reported again.
 */
public record ClusterUpdate(
        MetadataVersion version,
        List<ClusterEvent> events,
        boolean initialComplete,
        boolean restarted) {
    public ClusterUpdate {
        events = List.copyOf(events);
    }
}
