// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.grpc.Metadata;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/**
 * Header that names a cluster: in a request the one that the client expects, in a response that of
 * the node.
 */
public final class ClusterIdHeader {
    public static final Metadata.Key<String> KEY =
            Metadata.Key.of("taffrail-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    private ClusterIdHeader() {}

    /** Returns the failure of a call that reached a node of the cluster {@code found}. */
    public static LogFailure mismatch(String expected, String found) {
        return LogFailure.of(
                        LogError.WRONG_CLUSTER,
                        "the node belongs to cluster "
                                + found
                                + ", but the client to cluster "
                                + expected
                                + "; check the address, tunnels and api.advertised. After a restore, restart the client")
                .with("cluster_id", found);
    }
}
