// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import io.taffrail.cluster.Links;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.FreePorts;
import java.io.Closeable;
import java.io.IOException;

/** Address of node 0 for one run. No broker advertises it, and the stage's faults spare it. */
final class Proxy implements AutoCloseable {
    private final HostPort address = FreePorts.next();
    private final Links links = new Links();
    private final Closeable relay;

    Proxy(Stage stage) throws IOException {
        relay = stage.cluster().node(0).alsoAt(address, links);
    }

    String address() {
        return address.toString();
    }

    /** Returns the bytes that pass in both directions while an action runs. */
    long bytesDuring(Round.Action action) throws Exception {
        long before = links.passedBytes();
        action.run();
        return links.passedBytes() - before;
    }

    void hang() {
        links.cutBoth(0, Links.CLIENTS);
    }

    @Override
    public void close() throws IOException {
        relay.close();
    }
}
