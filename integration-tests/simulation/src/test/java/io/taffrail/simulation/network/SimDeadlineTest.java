// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Deadline;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that no call in a simulation depends on the real clock. */
final class SimDeadlineTest {
    private static final Duration SHORT = Duration.ofMillis(3);

    private final SimulatedScheduler scheduler = new SimulatedScheduler(1);
    private final SimNetwork network = new SimNetwork(scheduler);
    private final List<Throwable> failures = new ArrayList<>();
    private final ChannelFactory channels =
            network.channelsOf(
                    network.addHost(1, new HostPort("127.0.0.1", 1)),
                    new SimulatedProcess(scheduler, "client", failures::add));

    /** Calls a simulated machine that has no power, and so never answers. */
    private ListenableFuture<ReadResponse> call(Deadline deadline) {
        SimHost silent = network.addHost(2, new HostPort("127.0.0.1", 2));
        silent.powerOff();
        return LogServiceGrpc.newFutureStub(channels.open(silent.address()))
                .withDeadline(deadline)
                .read(ReadRequest.getDefaultInstance());
    }

    @Test
    void aCallEndsAtItsSimulatedDeadlineHoweverLongTheJvmStandsStill() throws InterruptedException {
        Deadline deadline = channels.deadlineAfter(SHORT);
        Thread.sleep(10 * SHORT.toMillis());
        ListenableFuture<ReadResponse> answer = call(deadline);

        scheduler.runFor(SHORT);
        assertThat(answer.isDone()).isFalse();
        scheduler.runFor(Duration.ofMillis(1)); // for the client's thread
        assertThat(answer.isDone()).isTrue();
        assertThatThrownBy(answer::get).hasMessageContaining("DEADLINE_EXCEEDED");
        assertThat(failures).isEmpty();
    }

    @Test
    void aRealDeadlineFailsTheRun() {
        var _ = call(Deadline.after(1, TimeUnit.MINUTES));

        scheduler.runFor(SHORT);
        assertThat(failures).hasSize(1);
        assertThat(failures.get(0))
                .hasMessageContaining("LogService/Read")
                .cause()
                .hasMessageContaining("a real deadline");
    }
}
