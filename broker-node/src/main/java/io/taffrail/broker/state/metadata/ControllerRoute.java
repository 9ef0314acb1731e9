// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.taffrail.api.transport.ChannelReconnection;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.model.HostPort;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses the address at which this broker calls one controller, and holds the connection to it.
 * The configured address may be outdated, and the one that the quorum names may be unreachable from
 * here, as behind a NAT. So if they differ, a failure of one leads to the other. Guarded by the
 * lock of {@link ControllerChannels}.
 */
final class ControllerRoute {
    private final ChannelFactory factory;
    private final Optional<HostPort> configured;
    private final Map<HostPort, ManagedChannel> channels = new LinkedHashMap<>(); // at most two
    private Optional<HostPort> named = Optional.empty();
    private HostPort inUse;
    private boolean failed;

    private ControllerRoute(HostPort first, Optional<HostPort> configured, ChannelFactory factory) {
        this.inUse = first;
        this.configured = configured;
        this.factory = factory;
    }

    static ControllerRoute configured(HostPort address, ChannelFactory factory) {
        return new ControllerRoute(address, Optional.of(address), factory);
    }

    static ControllerRoute learned(HostPort address, ChannelFactory factory) {
        return new ControllerRoute(address, Optional.empty(), factory);
    }

    HostPort address() {
        return inUse;
    }

    /** Takes the address that a controller named. If it has changed, it is used at once. */
    void isNamed(HostPort address) {
        Optional<HostPort> former = named;
        if (former.equals(Optional.of(address)) || isOnlyLocal(address)) {
            return;
        }
        named = Optional.of(address);
        if (former.isPresent() || configured.isEmpty()) {
            inUse = address;
            failed = false;
        }
        if (!former.equals(configured)) {
            former.map(channels::remove).ifPresent(ManagedChannel::shutdownNow);
        }
    }

    /** Returns whether an address means nothing here. A single controller may name such a one. */
    private boolean isOnlyLocal(HostPort address) {
        return address.port() == 0
                || (isThisMachine(address)
                        && configured.filter(own -> !isThisMachine(own)).isPresent());
    }

    private static boolean isThisMachine(HostPort address) {
        return address.host().matches("localhost|127\\.[0-9.]+|0\\.0\\.0\\.0|::1?");
    }

    /** Notes whether the last call reached this controller. */
    void reached(boolean reached) {
        failed = !reached;
    }

    /**
     * Returns the connection. The address changes only here, so calls that failed together count
     * once.
     */
    ManagedChannel channel() {
        if (configured.isPresent()
                && named.isPresent()
                && (failed || present().getState(false) == ConnectivityState.TRANSIENT_FAILURE)) {
            inUse = inUse.equals(named.get()) ? configured.get() : named.get();
        }
        failed = false;
        return ChannelReconnection.prepare(present());
    }

    private ManagedChannel present() {
        return channels.computeIfAbsent(inUse, factory::open);
    }

    void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
