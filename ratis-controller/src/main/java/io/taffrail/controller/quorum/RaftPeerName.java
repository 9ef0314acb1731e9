// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import io.taffrail.model.cluster.DirectoryId;

/**
 * Names a controller in Raft, as {@code <node id>-<directory id>}. The node id alone would not be
 * safe. A wiped disk has a new directory id, so it is another peer, and cannot vote for the old one
 * with an empty log (P2).
 */
public record RaftPeerName(int nodeId, DirectoryId directoryId) {
    /**
     * Parses the text form.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static RaftPeerName parse(String text) {
        int dash = text.indexOf('-');
        if (dash < 0) {
            throw new IllegalArgumentException(
                    "expected <node id>-<directory id>, but found " + text);
        }
        return new RaftPeerName(
                Integer.parseInt(text.substring(0, dash)),
                DirectoryId.parse(text.substring(dash + 1)));
    }

    @Override
    public String toString() {
        return nodeId + "-" + directoryId;
    }
}
