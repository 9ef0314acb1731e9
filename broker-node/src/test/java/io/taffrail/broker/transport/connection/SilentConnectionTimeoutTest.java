// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SilentConnectionTimeoutTest {
    private final EmbeddedChannel connection = new EmbeddedChannel();

    @Test
    void closesAConnectionOnlyAfterTheLimitWithoutAnyData() {
        connection.freezeTime();
        new EmbeddedChannel(new SilentConnectionTimeout(Duration.ofSeconds(30)))
                .writeInbound(connection);

        pass(20);
        connection.writeInbound("answer to a ping");
        pass(29);
        assertThat(connection.isOpen()).isTrue();

        pass(1);
        assertThat(connection.isOpen()).isFalse();
    }

    private void pass(int seconds) {
        connection.advanceTimeBy(seconds, TimeUnit.SECONDS);
        connection.runScheduledPendingTasks();
        connection.runPendingTasks();
    }
}
