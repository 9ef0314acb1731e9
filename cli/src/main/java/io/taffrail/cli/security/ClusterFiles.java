// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.security;

import io.taffrail.model.HostPort;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates the contents of node.yaml and client.yaml for a new cluster with TLS.
 *
 * @param hosts its machines, of which the first is node 0
 */
record ClusterFiles(List<String> hosts) {

    private static final int API_PORT = 9650;
    private static final int RAFT_PORT = 9651;

    private static final String SECURITY =
            """
            # Settings that all nodes share. $HERE is the folder of this file.
            tls.certificate: $HERE/node.pem
            tls.key: $HERE/node.key
            tls.ca: $HERE/ca.pem
            security.nodes: cert:node
            security.administrators: cert:admin
            """;

    private static final String NETWORK =
            """

            api.listen: "%1$s:9650"
            raft.listen: "%1$s:9651"
            roles: auto
            controllers: # id@host:raftPort:apiPort
            """;

    private static final String PROFILE =
            """
            # Profile of the administrator. Paths start at the folder of this file.
            default:
              bootstrap: "%s"
              tls-ca: ca.pem
              tls-cert: admin.pem
              tls-key: admin.key
            """;

    /** Two controllers would only be twice as likely to stop the cluster as one. */
    private int controllers() {
        return hosts.size() >= 3 ? 3 : 1;
    }

    String node() {
        if (hosts.size() == 1 && List.of("localhost", "127.0.0.1").contains(hosts.get(0))) {
            return SECURITY; // the defaults listen on this machine alone
        }
        return SECURITY
                + NETWORK.formatted(
                        hosts.stream().anyMatch(host -> host.contains(":")) ? "[::]" : "0.0.0.0")
                + IntStream.range(0, controllers())
                        .mapToObj(id ->
                                "  - \"%d@%s:%d\"\n"
                                        .formatted(
                                                id,
                                                new HostPort(hosts.get(id), RAFT_PORT),
                                                API_PORT))
                        .collect(Collectors.joining());
    }

    String client() {
        return PROFILE.formatted(
                hosts.stream().map(ClusterFiles::api).collect(Collectors.joining(",")));
    }

    private static String api(String host) {
        return new HostPort(host, API_PORT).toString();
    }

    /** Returns what a node needs beside the file, each option after a space. */
    String optionsOf(int id) {
        return (hosts.size() == 1 ? "" : " --set node.id=" + id)
                + (id < controllers() ? "" : " --set api.advertised=" + api(hosts.get(id)));
    }
}
