// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import com.ongres.scram.common.ScramFunctions;
import com.ongres.scram.common.ScramMechanism;
import io.taffrail.model.Futures;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests of U4. */
@Timeout(60)
final class PasswordGuessLimiterTest {
    private static final ScramPasswordVerifier ANY =
            ScramPasswordVerifier.of(
                            ScramVariant.SCRAM_SHA_256,
                            4_096,
                            new byte[1],
                            ScramFunctions.storedKey(ScramMechanism.SCRAM_SHA_256, new byte[32]),
                            new byte[32])
                    .withSecret(new byte[1]);
    private static final Supplier<Optional<UserKey>> RIGHT = PasswordGuessLimiterTest::accepted;
    private static final Supplier<Optional<UserKey>> WRONG = Optional::empty;

    private final SimulatedClock clock = new SimulatedClock();
    private final PasswordGuessLimiter guesses =
            new PasswordGuessLimiter(clock, "rotated"::equals, 200_000); // 500 entries

    @AfterEach
    void close() {
        guesses.close();
    }

    private CompletableFuture<String> start(
            String name,
            String address,
            Supplier<Optional<UserKey>> quick,
            Supplier<Optional<UserKey>> full) {
        return guesses.check(name, InetAddresses.forString(address), quick, full::get)
                .handle((key, thrown) ->
                        thrown == null
                                ? "accepted"
                                : ((RefusedException) Futures.causeOf(thrown))
                                        .failure()
                                        .error()
                                        .name());
    }

    private String attempt(String name, String address, Supplier<Optional<UserKey>> password) {
        return start(name, address, password, password).join();
    }

    private void block(String name, String address) {
        for (int i = 0; i < PasswordGuessLimiter.FREE_FAILURES; i++) {
            assertThat(attempt(name, address, WRONG)).isEqualTo("BAD_CREDENTIALS");
        }
    }

    /** Keeps the thread busy until the returned future is completed. */
    private CompletableFuture<Optional<UserKey>> occupy() {
        CompletableFuture<Optional<UserKey>> end = new CompletableFuture<>();
        CompletableFuture<Void> began = new CompletableFuture<>();
        var _ =
                start(
                        "slow",
                        "10.9.9.9",
                        WRONG,
                        () -> {
                            began.complete(null);
                            return end.join();
                        });
        began.join();
        return end;
    }

    private static Optional<UserKey> accepted() {
        return UserKey.ifAccepted("a", ANY, new byte[32]);
    }

    @Test
    void afterTenFailuresOnlyOnePasswordIsCheckedInFiveSeconds() {
        block("a", "10.0.0.1");

        assertThat(attempt("a", "10.0.0.1", RIGHT)).isEqualTo("OVERLOADED");
        assertThat(attempt("a", "10.0.0.2", RIGHT)).isEqualTo("accepted");
        assertThat(attempt("b", "10.0.0.1", RIGHT)).isEqualTo("accepted");
        clock.advance(Duration.ofSeconds(5));
        assertThat(attempt("a", "10.0.0.1", WRONG)).isEqualTo("BAD_CREDENTIALS");
        assertThat(attempt("a", "10.0.0.1", RIGHT)).isEqualTo("OVERLOADED");
        clock.advance(Duration.ofSeconds(5));
        assertThat(attempt("a", "10.0.0.1", RIGHT)).isEqualTo("accepted");
    }

    @Test
    void anIpv6NetworkIsOneAddress() {
        block("a", "2001:db8::1");

        assertThat(attempt("a", "2001:db8::2", RIGHT)).isEqualTo("OVERLOADED");
        assertThat(attempt("a", "2001:db8:0:1::1", RIGHT)).isEqualTo("accepted");
    }

    @Test
    void guessesThatArriveTogetherGetNoFurtherChecks() {
        var end = occupy();
        var wrong = Stream.generate(() -> start("a", "10.0.0.1", WRONG, WRONG)).limit(50).toList();
        var right = start("a", "10.0.0.1", RIGHT, RIGHT);
        end.complete(Optional.empty());

        assertThat(right.join()).isEqualTo("OVERLOADED");
        assertThat(wrong)
                .filteredOn(each -> each.join().equals("BAD_CREDENTIALS"))
                .hasSize(PasswordGuessLimiter.FREE_FAILURES);
    }

    @Test
    void aFloodOfNamesNeitherLiftsTheLimitNorHoldsUpOtherAddresses() {
        block("a", "10.0.0.1");
        AtomicInteger checked = new AtomicInteger();
        var end = occupy();
        for (int i = 0; i < 5_000; i++) {
            var _ =
                    start(
                            "name-" + i,
                            "10.0.0.1",
                            WRONG,
                            () -> {
                                checked.incrementAndGet();
                                return WRONG.get();
                            });
        }
        var other =
                start("b", "10.0.0.2", WRONG, () -> checked.get() == 1 ? RIGHT.get() : WRONG.get());
        assertThat(attempt("a", "10.0.0.1", RIGHT)).isEqualTo("OVERLOADED");
        end.complete(Optional.empty());

        assertThat(other.join()).isEqualTo("accepted");
        assertThat(attempt("a", "10.0.0.1", RIGHT)).isEqualTo("OVERLOADED");
    }

    @Test
    void programsWithAFormerPasswordLeaveRoomForThoseWithTheNewOne() {
        for (int i = 0; i < 1_000; i++) {
            assertThat(attempt("rotated", "192.0.2.1", WRONG)).isEqualTo("BAD_CREDENTIALS");
            clock.advance(Duration.ofMillis(PasswordGuessLimiter.MS_PER_FAILURE_AFTER_A_CHANGE));
        }
        assertThat(attempt("rotated", "192.0.2.1", RIGHT)).isEqualTo("accepted");

        assertThat(
                        Stream.generate(() -> attempt("rotated", "192.0.2.1", WRONG))
                                .limit(500)
                                .toList())
                .endsWith("OVERLOADED");
    }
}
