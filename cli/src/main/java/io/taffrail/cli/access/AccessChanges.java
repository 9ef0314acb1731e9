// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.cli.Connection;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.StandardOutput.ReaderGoneException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.control.Reply;
import io.taffrail.model.access.AccessChange;
import java.io.IOException;

/** Sender of changes to rules and quotas. */
final class AccessChanges {
    private final Streams streams;
    private final Connection connection;

    AccessChanges(Streams streams, Connection connection) {
        this.streams = streams;
        this.connection = connection;
    }

    /**
     * Sends a change and prints the answer if the output is JSON. Returns whether it had an effect.
     */
    boolean send(AccessChange change, OutputOption output) throws IOException {
        Reply<Boolean> changed = connection.ask(admin -> admin.access().alter(change));
        if (output.json()) {
            try {
                ProtoJson.print(streams.out(), changed);
            } catch (ReaderGoneException e) {
                // The exit code still reports the result.
            }
        }
        return changed.value();
    }
}
