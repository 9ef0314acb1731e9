// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.model.cluster.FeatureLevel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logger of the cluster's feature level, at a node's start and when it rises. Not thread-safe. */
final class FeatureLevelLog {
    private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelLog.class);

    private int logged;

    void reached(int level) {
        if (level <= logged || level < FeatureLevel.SERVED) { // a lower one is being replayed
            return;
        }
        logged = level;
        if (level < FeatureLevel.MAX) {
            LOG.info(
                    "the cluster has feature level {}, and this node supports {}. Once all nodes are"
                            + " upgraded, 'taffrail cluster finalize' switches the newer features on",
                    level,
                    FeatureLevel.MAX);
        } else {
            LOG.info("the cluster has feature level {}", level);
        }
    }
}
