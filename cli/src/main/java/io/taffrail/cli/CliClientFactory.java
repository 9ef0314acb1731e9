// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.RemoteAdmin;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Creates the clients with which commands reach the cluster, from {@code --bootstrap} and the other
 * global options.
 */
public final class CliClientFactory {
    /** Short, because a user waits for it. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final TaffrailCommand options;

    CliClientFactory(TaffrailCommand options) {
        this.options = options;
    }

    /** Creates a client that is not connected yet. The caller closes it. */
    public TaffrailClient open() {
        return TaffrailClient.connect(settings());
    }

    /**
     * Creates a client as {@link #open()} does, for a view that must not stop when one broker
     * hangs.
     *
     * @param requestTimeout maximum time for a request, including retries at other brokers
     */
    public TaffrailClient open(Duration requestTimeout) {
        return TaffrailClient.connect(settings().withRequestTimeout(requestTimeout));
    }

    /** Returns the settings with which {@link #open()} connects. */
    public ClientSettings settings() {
        return settings(bootstrap())
                .withCredentials(options.credentials())
                .withRack(options.rack());
    }

    /** Makes one admin call with a new client, and waits for its result. */
    public <T> T ask(Function<RemoteAdmin, CompletableFuture<T>> call) {
        try (TaffrailClient client = open()) {
            return TaffrailClient.await(call.apply(RemoteAdmin.of(client.admin())));
        }
    }

    private String bootstrap() {
        return options.bootstrap().stream()
                .map(Object::toString)
                .distinct()
                .collect(Collectors.joining(","));
    }

    /** Creates a client of the cluster at {@code bootstrap}, as {@link #open()} does. */
    public static TaffrailClient openTo(String bootstrap, Credentials credentials) {
        return TaffrailClient.connect(settings(bootstrap).withCredentials(credentials));
    }

    /** Returns the settings of the command line for a cluster, without credentials. */
    public static ClientSettings settings(String bootstrap) {
        return ClientSettings.of(bootstrap)
                .withClientId("taffrail-cli")
                .withExitTimeout(Duration.ZERO) // Ctrl-C must not wait for a broker
                .withConnectTimeout(CONNECT_TIMEOUT);
    }
}
