// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.taffrail.model.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Settings of a gateway.
 *
 * @param bootstrap brokers of the cluster, the preferred one first
 * @param cluster files for the connections to them
 * @param listen address for Kafka's clients; port 0 chooses a free one
 * @param advertised address at which clients reach this gateway, if it differs from {@code listen}
 * @param gateways advertised addresses of all gateways, in the same order for each; empty if this
 *     is the only one
 * @param tls certificate for clients, who then need a token
 * @param insecure whether clients without a token may connect from other machines
 * @param createsTopics whether a topic is created when a client asks for it
 */
public record GatewaySettings(
        List<HostPort> bootstrap,
        ClusterFiles cluster,
        HostPort listen,
        Optional<HostPort> advertised,
        List<HostPort> gateways,
        Optional<PemFiles> tls,
        boolean insecure,
        boolean createsTopics) {

    /** Certificate and its key. */
    public record PemFiles(Path certificate, Path key) {}

    /**
     * Trust and identity towards the cluster. The identity is used only for clients that need not
     * authenticate.
     */
    public record ClusterFiles(
            Optional<Path> tlsCa, Optional<PemFiles> identity, Optional<Path> tokenFile) {
        public static final ClusterFiles NONE =
                new ClusterFiles(Optional.empty(), Optional.empty(), Optional.empty());
    }

    public GatewaySettings {
        if (!gateways.isEmpty() && !gateways.contains(advertised.orElse(listen))) {
            throw new IllegalArgumentException(
                    "--gateways must contain this gateway's address, "
                            + advertised.orElse(listen)
                            + "; see --advertise");
        }
        if (gateways.stream().distinct().count() < gateways.size()) {
            throw new IllegalArgumentException("--gateways names an address twice");
        }
        if (tls.isPresent() && cluster.equals(ClusterFiles.NONE)) {
            throw new IllegalArgumentException(
                    "with --kafka-cert, brokers check the tokens of clients, which needs TLS to the cluster: set --tls-ca");
        }
    }

    /** Returns the settings of a single gateway for trying things out on this machine. */
    public static GatewaySettings onLoopback(
            List<HostPort> bootstrap, ClusterFiles cluster, int port) {
        return new GatewaySettings(
                bootstrap,
                cluster,
                new HostPort("127.0.0.1", port),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                false,
                true);
    }
}
