// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.RemoteAdmin;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Factory for clients of the cluster that {@code --bootstrap} names. */
public final class Connection {
    /** Short, because a user waits for it. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final TaffrailCommand options;

    Connection(TaffrailCommand options) {
        this.options = options;
    }

    /** Creates a client that is not connected yet. The caller closes it. */
    public TaffrailClient open() {
        return openTo(bootstrap(List.of()), options.credentials());
    }

    /**
     * Creates a client as {@link #open()} does, for a view that must not stop when one broker
     * hangs.
     *
     * @param others addresses of more brokers, used if the given ones do not answer
     * @param requestTimeout maximum time for a request, including retries at other brokers
     */
    public TaffrailClient open(Collection<String> others, Duration requestTimeout) {
        return TaffrailClient.connect(
                settings(bootstrap(others))
                        .withCredentials(options.credentials())
                        .withRequestTimeout(requestTimeout));
    }

    /** Makes one admin call with a new client, and waits for its result. */
    public <T> T ask(Function<RemoteAdmin, CompletableFuture<T>> call) {
        try (TaffrailClient client = open()) {
            return TaffrailClient.await(call.apply(RemoteAdmin.of(client.admin())));
        }
    }

    private String bootstrap(Collection<String> others) {
        return Stream.concat(options.bootstrap().stream().map(Object::toString), others.stream())
                .distinct()
                .collect(Collectors.joining(","));
    }

    /** Creates a client of the cluster at {@code bootstrap}, as {@link #open()} does. */
    public static TaffrailClient openTo(String bootstrap, Credentials credentials) {
        return TaffrailClient.connect(settings(bootstrap).withCredentials(credentials));
    }

    private static ClientSettings settings(String bootstrap) {
        return ClientSettings.of(bootstrap)
                .withClientId("taffrail-cli")
                .withConnectTimeout(CONNECT_TIMEOUT);
    }
}
