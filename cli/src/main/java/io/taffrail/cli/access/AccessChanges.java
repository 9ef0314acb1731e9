// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.StandardOutput.ReaderGoneException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.Quota;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends a command's changes of access rules (ACLs) and quotas to the cluster, and warns if the
 * cluster does not enforce them.
 */
final class AccessChanges {
    private final Streams streams;
    private final CliClientFactory connection;

    AccessChanges(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    /**
     * Sends a change and prints the answer if the output is JSON. Returns whether it had an effect.
     */
    boolean send(AccessChange change, OutputOption output) throws IOException {
        AdminReply<Boolean> changed =
                ask(
                        admin -> admin.access().alter(change),
                        change.quotas().stream()
                                .filter(quota -> !quota.equals(Quota.none(quota.principal())))
                                .toList());
        if (output.json()) {
            try {
                ProtoJson.print(streams.out(), changed);
            } catch (ReaderGoneException e) {
                // The exit code still reports the result.
            }
        }
        return changed.value();
    }

    /** Makes a call, and then warns if the cluster does not enforce its rules or these quotas. */
    <T> T ask(Function<RemoteAdmin, CompletableFuture<T>> call, List<Quota> quotas) {
        try (TaffrailClient client = connection.open()) {
            RemoteAdmin admin = RemoteAdmin.of(client.admin());
            T answer = TaffrailClient.await(call.apply(admin));
            UnenforcedAccessWarnings.warnings(admin, quotas).forEach(streams.err()::warn);
            return answer;
        }
    }
}
