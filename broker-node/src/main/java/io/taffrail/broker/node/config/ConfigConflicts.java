// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import static io.taffrail.broker.node.config.ConfigTable.API_LISTEN;
import static io.taffrail.broker.node.config.ConfigTable.CONTROLLERS;
import static io.taffrail.broker.node.config.ConfigTable.DEFAULT_REPLICATION_FACTOR;
import static io.taffrail.broker.node.config.ConfigTable.HTTP_LISTEN;
import static io.taffrail.broker.node.config.ConfigTable.INSECURE_LISTEN;
import static io.taffrail.broker.node.config.ConfigTable.MAX_REQUEST;
import static io.taffrail.broker.node.config.ConfigTable.NODE_ID;
import static io.taffrail.broker.node.config.ConfigTable.RAFT_LISTEN;
import static io.taffrail.broker.node.config.ConfigTable.ROLES;

import io.taffrail.model.HostPort;
import io.taffrail.model.config.TopicSetting;
import java.util.List;

/**
 * Finds values in a node's configuration that are valid alone but contradict each other, such as
 * two listeners on one port. A check is skipped if one of its values is invalid, because that error
 * is reported already.
 */
final class ConfigConflicts {
    private static final ConfigKey<String> MIN_INSYNC_REPLICAS =
            ConfigTable.topicDefault(TopicSetting.MIN_INSYNC_REPLICAS);
    private static final ConfigKey<String> MAX_MESSAGE_BYTES =
            ConfigTable.topicDefault(TopicSetting.MAX_MESSAGE_BYTES);
    private static final List<ConfigKey<HostPort>> LISTENERS =
            List.of(API_LISTEN, RAFT_LISTEN, HTTP_LISTEN);

    /** Maximum size of a request without its batch. */
    private static final long REQUEST_OVERHEAD_BYTES = 4 << 10;

    static final String EXPOSED =
            ", which other machines may reach, but this node does not"
                    + " enforce TLS: secure it (docs/install/three-machines.md), listen on 127.0.0.1 or"
                    + " [::1], or set insecure.listen=true if only"
                    + " trusted machines can reach this network";

    private final ConfigValues values;
    private final List<String> problems;

    private ConfigConflicts(ConfigValues values, List<String> problems) {
        this.values = values;
        this.problems = problems;
    }

    static void find(ConfigValues values, List<String> problems) {
        ConfigConflicts conflicts = new ConfigConflicts(values, problems);
        conflicts.advertisedIsKnown();
        LISTENERS.forEach(conflicts::listensForThisMachine);
        conflicts.listenersDiffer();
        conflicts.controllerIsListed();
        conflicts.enoughReplicas();
        conflicts.requestsHoldBatches();
        SecurityConfigKeys.findConflicts(values, problems);
        KafkaConfigKeys.findConflicts(values, problems);
        TierConfigKeys.findConflicts(values, problems);
        BackupConfigKeys.findConflicts(values, problems);
    }

    private void advertisedIsKnown() {
        if (!AdvertisedApi.isSound(values) || AdvertisedApi.of(values).isPresent()) {
            return;
        }
        HostPort listener = values.get(API_LISTEN);
        if (HostAddressChecks.isWildcard(listener.host())) {
            problems.add(
                    values.describe(API_LISTEN)
                            + ", to which other machines cannot connect: set"
                            + " api.advertised to the address at which they"
                            + " reach this node"
                            + (AdvertisedApi.lacksId(values)
                                    ? ", or node.id to its number in controllers"
                                    : ""));
        }
        listener.obstacle()
                .ifPresent(why -> problems.add(values.describe(API_LISTEN) + ": " + why));
    }

    private void listensForThisMachine(ConfigKey<HostPort> listener) {
        if (values.sound(listener, INSECURE_LISTEN) && isExposed(values, values.get(listener))) {
            problems.add(values.describe(listener) + EXPOSED);
        }
    }

    static boolean isExposed(ConfigValues values, HostPort listener) {
        return SecurityConfigKeys.isOpen(values)
                && !values.get(INSECURE_LISTEN)
                && !HostAddressChecks.isLoopback(listener.host());
    }

    private void listenersDiffer() {
        for (int i = 0; i < LISTENERS.size(); i++) {
            for (ConfigKey<HostPort> other : LISTENERS.subList(i + 1, LISTENERS.size())) {
                if (values.sound(LISTENERS.get(i), other)
                        && collide(values.get(LISTENERS.get(i)), values.get(other))) {
                    problems.add(
                            values.describe(LISTENERS.get(i))
                                    + ", and "
                                    + values.describe(other)
                                    + ": each of them needs its own port");
                }
            }
        }
    }

    static boolean collide(HostPort one, HostPort other) {
        boolean sameHost =
                one.host().equals(other.host())
                        || HostAddressChecks.isWildcard(one.host())
                        || HostAddressChecks.isWildcard(other.host());
        return sameHost && one.port() == other.port() && one.port() != 0;
    }

    private void controllerIsListed() {
        if (!values.sound(ROLES, CONTROLLERS, NODE_ID) || values.get(ROLES).isEmpty()) {
            return;
        }
        List<ControllerAddress> controllers = values.get(CONTROLLERS);
        boolean isController = values.get(ROLES).get().contains(NodeRole.CONTROLLER);
        boolean isListed = controllers.stream().anyMatch(each -> each.id() == values.get(NODE_ID));
        if (controllers.isEmpty() && !isController) {
            problems.add(
                    values.describe(ROLES)
                            + ", so this node needs other nodes as controllers: list them"
                            + " in controllers");
        } else if (!controllers.isEmpty() && isController != isListed) {
            problems.add(
                    values.describe(NODE_ID)
                            + ", "
                            + values.describe(ROLES)
                            + ", and "
                            + values.describe(CONTROLLERS)
                            + ": the list must contain exactly the nodes with the role"
                            + " controller, and be the same on every node");
        }
    }

    private void enoughReplicas() {
        if (values.sound(DEFAULT_REPLICATION_FACTOR, MIN_INSYNC_REPLICAS)
                && values.isGiven(MIN_INSYNC_REPLICAS)
                && !values.get(MIN_INSYNC_REPLICAS).isEmpty()) {
            int replicas = values.get(DEFAULT_REPLICATION_FACTOR);
            if (replicas > 0 && Integer.parseInt(values.get(MIN_INSYNC_REPLICAS)) > replicas) {
                problems.add(
                        values.describe(MIN_INSYNC_REPLICAS)
                                + ", which is more than the number of replicas: "
                                + values.describe(DEFAULT_REPLICATION_FACTOR));
            }
        }
    }

    private void requestsHoldBatches() {
        if (values.sound(MAX_REQUEST, MAX_MESSAGE_BYTES)
                && values.get(MAX_REQUEST)
                        < Long.parseLong(values.get(MAX_MESSAGE_BYTES)) + REQUEST_OVERHEAD_BYTES) {
            problems.add(
                    values.describe(MAX_REQUEST)
                            + ", which is too small for the largest batch: "
                            + values.describe(MAX_MESSAGE_BYTES)
                            + ", and a request needs "
                            + REQUEST_OVERHEAD_BYTES
                            + " bytes more than its batch");
        }
    }
}
