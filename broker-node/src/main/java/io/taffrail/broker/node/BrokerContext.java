// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;

/**
 * Holds what all parts of a broker are built from: its configuration, its environment, its data
 * directory and its threads.
 *
 * @param listen address on which the API will listen
 * @param threads used by this broker only
 */
record BrokerContext(
        NodeConfig config,
        HostPort listen,
        NodeEnvironment environment,
        DataDirectory directory,
        NodeExecutors threads) {
    int brokerId() {
        return config.nodeId();
    }

    Clock clock() {
        return environment.clock();
    }
}
