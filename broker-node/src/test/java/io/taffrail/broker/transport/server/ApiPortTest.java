// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class ApiPortTest {
    @Test
    void noOtherSocketGetsAChosenPortBeforeTheServerListens() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ApiPort held = ApiPort.reserve(new HostPort(loopback.getHostAddress(), 0))) {
            assertThatThrownBy(() -> new ServerSocket(held.address().port(), 1, loopback).close())
                    .isInstanceOf(BindException.class);
        }
    }
}
