// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console;

import io.taffrail.client.ClientSettings;
import io.taffrail.console.web.ConsoleTls;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;

/**
 * Settings of a console.
 *
 * @param client brokers, and the console's own identity
 * @param listen address of the pages; port 0 chooses a free one
 * @param hosts further names under which browsers reach the console
 * @param tls certificate and key with which the pages are served
 * @param shareIdentity whether visitors use the console's identity also on other addresses than
 *     loopback
 * @param readOnly whether all changes are refused
 */
public record ConsoleSettings(
        ClientSettings client,
        HostPort listen,
        List<String> hosts,
        Optional<ConsoleTls.PemFiles> tls,
        boolean shareIdentity,
        boolean readOnly) {
    public ConsoleSettings {
        hosts = List.copyOf(hosts);
    }

    /** Returns settings for the user of this machine. */
    public static ConsoleSettings onLoopback(ClientSettings client, int port) {
        return new ConsoleSettings(
                client, new HostPort("127.0.0.1", port), List.of(), Optional.empty(), false, false);
    }
}
