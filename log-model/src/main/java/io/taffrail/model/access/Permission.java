// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

/**
 * Permission that a request needs.
 *
 * @param name name of the topic or group; empty means all of them, or the cluster
 */
public record Permission(Operation operation, ResourceKind kind, String name) {
    public Permission {
        kind.require(operation);
    }

    public static Permission onTopic(Operation operation, String topic) {
        return new Permission(operation, ResourceKind.TOPIC, topic);
    }

    public static Permission onGroup(Operation operation, String group) {
        return new Permission(operation, ResourceKind.GROUP, group);
    }

    public static Permission onCluster(Operation operation) {
        return new Permission(operation, ResourceKind.CLUSTER, "");
    }

    @Override
    public String toString() {
        return operation + " " + kind.text(name.isEmpty() ? "*" : name);
    }
}
