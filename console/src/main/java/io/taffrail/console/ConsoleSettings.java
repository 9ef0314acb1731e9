// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console;

import io.taffrail.client.ClientSettings;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.ConsoleAddressing;
import io.taffrail.console.web.ConsoleTls;
import io.taffrail.model.HostPort;
import java.util.Optional;

/**
 * Settings of a console.
 *
 * @param client brokers, and the console's own identity
 * @param listen address of the pages; port 0 chooses a free one
 * @param clusterName name on each page; empty for the address of the first broker
 * @param tls certificate and key with which the pages are served
 * @param shareIdentity whether visitors use the console's identity also on other addresses than
 *     loopback
 * @param readOnly whether all changes are refused
 */
public record ConsoleSettings(
        ClientSettings client,
        HostPort listen,
        ConsoleAddressing front,
        Optional<ConsoleTls.PemFiles> tls,
        boolean shareIdentity,
        boolean readOnly,
        String clusterName,
        TopicTypes types) {

    /** Returns settings for the user of this machine. */
    public static ConsoleSettings onLoopback(ClientSettings client, int port) {
        return new ConsoleSettings(
                client,
                new HostPort("127.0.0.1", port),
                ConsoleAddressing.DIRECT,
                Optional.empty(),
                false,
                false,
                "",
                TopicTypes.NONE);
    }
}
