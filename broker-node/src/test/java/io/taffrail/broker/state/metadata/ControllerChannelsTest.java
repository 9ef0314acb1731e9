// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which address a broker chooses. No call is made, so no connection is opened. */
class ControllerChannelsTest {
    private static final HostPort OLD = new HostPort("old.invalid", 1);
    private static final HostPort NEW = new HostPort("new.invalid", 1);

    private final ControllerChannels channels =
            new ControllerChannels(Map.of(1, OLD), new NettyChannelFactory());

    @AfterEach
    void close() {
        channels.close();
    }

    private HostPort called(int id) {
        return HostPort.parse(channels.channel(id).authority());
    }

    @Test
    void followsAControllerThatReturnsAtAnotherAddress() {
        channels.are(Map.of(1, OLD, 2, OLD.withPort(2)));
        ManagedChannel former = channels.channel(2);
        channels.are(Map.of(1, OLD));
        channels.are(Map.of(1, NEW, 2, NEW.withPort(2)));

        assertThat(called(1)).isEqualTo(NEW);
        assertThat(called(2)).isEqualTo(NEW.withPort(2));
        assertThat(former.isShutdown()).isTrue();
    }

    @Test
    void keepsTheConfiguredAddressUntilItFailsAndThenTriesBoth() {
        channels.are(Map.of(1, NEW));
        assertThat(called(1)).isEqualTo(OLD);

        channels.isNotActive(1, Optional.empty());
        channels.isNotActive(1, Optional.empty());
        assertThat(called(1)).isEqualTo(NEW);
        assertThat(called(1)).isEqualTo(NEW);

        channels.isNotActive(1, Optional.empty());
        assertThat(called(1)).isEqualTo(OLD);
    }

    @Test
    void leavesAnAddressThatAnotherControllerHasTaken() {
        LogFailure answer =
                LogFailure.of(LogError.NOT_CONTROLLER, "not active")
                        .with("controller_id", 1)
                        .with("controller_address", NEW.toString());
        channels.isNotActive(1, Optional.of(answer));

        assertThat(called(channels.next())).isEqualTo(NEW);
    }

    @Test
    void ignoresTheLoopbackAddressOfAnotherMachine() {
        channels.are(Map.of(1, new HostPort("127.0.0.1", 1)));
        channels.isNotActive(1, Optional.empty());

        assertThat(called(1)).isEqualTo(OLD);
    }
}
