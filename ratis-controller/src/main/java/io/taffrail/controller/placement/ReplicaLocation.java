// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.DirectoryId;

/** Names the broker and the data directory on which a replica is placed. */
public record ReplicaLocation(int brokerId, DirectoryId directoryId) {}
