// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.DirectoryId;

/** Broker and directory for a replica. */
public record ReplicaLocation(int brokerId, DirectoryId directoryId) {}
