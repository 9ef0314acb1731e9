// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.concurrent.CompletableFuture;

/**
 * Subscription to changes in the cluster. It lasts until it is closed, and reconnects by itself.
 */
public interface ClusterWatch extends AutoCloseable {
    /**
     * Returns a future that completes when the watch is closed, or fails if the watch cannot
     * continue.
     */
    CompletableFuture<Void> ended();

    @Override
    void close();
}
