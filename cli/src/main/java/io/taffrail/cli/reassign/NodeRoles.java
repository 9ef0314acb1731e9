// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;

/** Asks the cluster whether a node that an operator wants to remove is also a controller. */
final class NodeRoles {
    private NodeRoles() {}

    /** Asks the cluster whether a node votes as a controller. */
    static boolean isController(Admin admin, int nodeId) {
        return TaffrailClient.await(admin.describeCluster()).controllerIds().contains(nodeId);
    }
}
