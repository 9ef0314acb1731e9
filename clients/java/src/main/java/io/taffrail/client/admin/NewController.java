// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.Optional;

/**
 * Controller to add to the Raft group.
 *
 * @param controller node id and data directory; the node prints the directory's id when it is
 *     formatted
 * @param raftAddress address for Raft, {@code host:port}. It cannot be changed later, so use a
 *     stable name.
 * @param apiAddress address of the node's API, {@code host:port}
 * @param replaces member to remove in the same change; empty if there is none
 */
public record NewController(
        ControllerRef controller,
        String raftAddress,
        String apiAddress,
        Optional<ControllerRef> replaces) {}
