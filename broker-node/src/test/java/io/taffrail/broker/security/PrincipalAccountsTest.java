// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.testsupport.SimulatedClock;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that principals cannot fill the heap with their accounts. */
class PrincipalAccountsTest {
    private static final long CACHE_BYTES = 16 << 20;

    @Test
    void forgetsTheOldestPrincipalsWhenTheirNamesFillItsPartOfTheHeap() {
        Path unread = Path.of("unread");
        SecurityConfig config =
                new SecurityConfig(
                        unread,
                        unread,
                        Optional.empty(),
                        unread,
                        SecurityConfig.Mode.ENFORCE,
                        CertificateMapping.parse("cn"),
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        false,
                        Optional.empty());
        PrincipalAccounts accounts =
                new PrincipalAccounts(
                        config,
                        () -> MetadataImage.EMPTY,
                        new AwaitedRestore(false),
                        new SimulatedClock(),
                        new SimpleMeterRegistry(),
                        CACHE_BYTES);
        CallerIdentity first = new CallerIdentity("token:first", Long.MAX_VALUE);
        PrincipalAccounts.Account account = accounts.of(first);
        assertThat(accounts.of(first)).isSameAs(account);

        String name = "token:" + "x".repeat(10_000);
        for (long i = 0; i < CACHE_BYTES / name.length(); i++) {
            accounts.of(new CallerIdentity(name + i, Long.MAX_VALUE));
        }

        assertThat(accounts.of(first)).isNotSameAs(account);
    }
}
