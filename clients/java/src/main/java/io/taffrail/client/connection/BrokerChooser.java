// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.model.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Chooses the broker for a request that any broker can answer. It prefers the bootstrap addresses
 * to the other brokers of the cluster, and avoids those that failed recently. Thread-safe.
 */
final class BrokerChooser {
    private final List<HostPort> bootstrap;
    private final Supplier<Collection<HostPort>> brokers;
    private final BrokerChannels channels;
    private final AtomicInteger turn = new AtomicInteger();
    private volatile List<HostPort> described = List.of();

    BrokerChooser(
            List<HostPort> bootstrap,
            Supplier<Collection<HostPort>> brokers,
            BrokerChannels channels) {
        this.bootstrap = bootstrap;
        this.brokers = brokers;
        this.channels = channels;
    }

    /**
     * Returns the first broker that did not fail recently. If all did, returns the bootstrap
     * addresses in turn.
     */
    HostPort choose() {
        return open(all())
                .orElseGet(() ->
                        bootstrap.get(Math.floorMod(turn.getAndIncrement(), bootstrap.size())));
    }

    /**
     * Returns a broker as {@link #choose} does, but the next one after {@code doubted}, so that
     * repeated calls try every broker.
     */
    HostPort chooseOther(HostPort doubted) {
        List<HostPort> all = new ArrayList<>(all().distinct().toList());
        Collections.rotate(all, -all.indexOf(doubted) - 1);
        return open(all.stream()).orElseGet(this::choose);
    }

    void learn(List<HostPort> addresses) {
        described = addresses;
    }

    private Stream<HostPort> all() {
        return Stream.of(bootstrap, brokers.get(), described).flatMap(Collection::stream);
    }

    private Optional<HostPort> open(Stream<HostPort> candidates) {
        return candidates.filter(address -> !channels.isOut(address)).findFirst();
    }
}
