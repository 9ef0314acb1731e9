// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.HostPort;
import java.util.Optional;

/**
 * Chooses the API address that a node advertises to clients and other nodes. A controller that
 * listens on all addresses can take it from its entry in {@code controllers}, so that all nodes can
 * share one configuration file.
 */
final class AdvertisedApi {
    private AdvertisedApi() {}

    static boolean isSound(ConfigValues values) {
        return values.sound(
                ConfigTable.API_LISTEN,
                ConfigTable.API_ADVERTISED,
                ConfigTable.CONTROLLERS,
                ConfigTable.NODE_ID);
    }

    /**
     * Returns api.advertised. Without it, a controller that listens on all addresses has that of
     * its entry in the list. Among several, its id must be given, or each machine would be node 0.
     */
    static Optional<HostPort> of(ConfigValues values) {
        HostPort listen = values.get(ConfigTable.API_LISTEN);
        if (values.get(ConfigTable.API_ADVERTISED).isPresent()
                || !HostAddressChecks.isWildcard(listen.host())
                || lacksId(values)) {
            return values.get(ConfigTable.API_ADVERTISED);
        }
        return values.get(ConfigTable.CONTROLLERS).stream()
                .filter(each ->
                        each.id() == values.get(ConfigTable.NODE_ID)
                                && each.apiPort() == listen.port())
                .map(ControllerAddress::api)
                .findFirst();
    }

    static boolean lacksId(ConfigValues values) {
        return !values.isGiven(ConfigTable.NODE_ID)
                && values.get(ConfigTable.CONTROLLERS).size() > 1;
    }
}
