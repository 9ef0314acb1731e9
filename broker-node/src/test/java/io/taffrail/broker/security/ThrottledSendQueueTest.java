// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.taffrail.model.Clock;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import io.taffrail.testsupport.SimulatedScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests on virtual time how calls share a quota of 1,000 bytes out per second. */
class ThrottledSendQueueTest {
    private final SimulatedScheduler time = new SimulatedScheduler(1);
    private final Clock clock =
            new Clock() {
                @Override
                public long wallMs() {
                    return TimeUnit.NANOSECONDS.toMillis(nanoTime());
                }

                @Override
                public long nanoTime() {
                    return time.nanoTime();
                }
            };
    private final PrincipalThrottle throttle =
            new PrincipalThrottle(
                    "token:a",
                    new Quota(NamePattern.ALL, 0, 1_000, 0),
                    clock,
                    new QuotaDelays(new SimpleMeterRegistry()));
    private final long startMs = clock.wallMs();
    private final List<String> events = new ArrayList<>();

    /** Call with responses that take ten seconds of the quota each. */
    private final class Call implements ThrottledSendQueue.Sender {
        private final String name;
        private int responses;

        Call(String name, int responses) {
            this.name = name;
            this.responses = responses;
        }

        void proceed() {
            if (responses > 0 && throttle.turns().isFree(this)) {
                onTurn();
            }
        }

        @Override
        public void later(long nanos, Runnable task) {
            time.afterNanos(nanos, task);
        }

        @Override
        public void onTurn() {
            events.add(name + " at " + (clock.wallMs() - startMs) / 1_000);
            throttle.take(PrincipalThrottle.Rate.BYTES_OUT, 10_000);
            responses--;
            proceed();
        }

        @Override
        public void onRefusal(LogFailure why) {
            events.add(name + " " + why.error());
        }
    }

    @Test
    void busyCallsTakeTurns() {
        new Call("a", 3).proceed();
        new Call("b", 2).proceed();

        time.runFor(Duration.ofMinutes(1));

        assertThat(events).containsExactly("a at 0", "a at 9", "b at 19", "a at 29", "b at 39");
    }

    @Test
    void skipsACallThatHasEndedAndRefusesOneThatWouldWaitTooLong() {
        List<Call> calls =
                Stream.of("a", "b", "c", "d", "e", "f").map(name -> new Call(name, 1)).toList();
        calls.forEach(Call::proceed);
        throttle.turns().leave(calls.get(2));

        time.runFor(Duration.ofMinutes(1));

        assertThat(events)
                .containsExactly("a at 0", "b at 9", "d at 19", "e at 29", "f QUOTA_EXCEEDED");
    }
}
