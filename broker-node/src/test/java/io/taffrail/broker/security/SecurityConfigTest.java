// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.UserChange;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which principals keep the names of their writers (T2). */
class SecurityConfigTest {
    private static final ScramPasswordVerifier VERIFIER =
            ScramPasswordVerifier.of(
                    ScramVariant.SCRAM_SHA_256, 4_096, new byte[1], new byte[32], new byte[32]);
    private static final AccessPolicy POLICY =
            AccessPolicy.EMPTY.apply(
                    AccessChange.add(
                                    AccessRule.parse("token:app-*", "read", "group:g"),
                                    AccessRule.parse("cert:app", "read", "group:g"))
                            .withUsers(
                                    List.of(
                                            UserChange.set("app-present", List.of(VERIFIER)),
                                            UserChange.set("idle", List.of(VERIFIER)))));

    private static SecurityConfig config(boolean acceptsJwt) {
        Path unread = Path.of("unread");
        var tokens =
                new SecurityConfig.Tokens(
                        "i",
                        "a",
                        URI.create("file:///unread"),
                        Optional.empty(),
                        Optional.empty(),
                        "sub",
                        Duration.ZERO);
        return new SecurityConfig(
                unread,
                unread,
                Optional.empty(),
                unread,
                SecurityConfig.Mode.ENFORCE,
                CertificateMapping.parse("cn"),
                List.of(),
                List.of(
                        new NamePattern("cert:admin", false),
                        new NamePattern("token:admin", false)),
                acceptsJwt ? Optional.of(tokens) : Optional.empty(),
                false,
                Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({
        "token:app-present, true, true",
        "token:app-deleted, false, true",
        "token:admin, false, true",
        "token:idle, false, false",
        "token:deleted, false, false",
        "cert:app, true, true",
        "cert:admin, true, true",
        "cert:other, false, false"
    })
    void aPrincipalNeedsAWayToSignInAndThePermission(
            String principal, boolean withoutJwt, boolean withJwt) {
        Permission needed = Permission.onGroup(Operation.READ, "g");

        assertThat(config(false).canUse(principal, needed, POLICY)).isEqualTo(withoutJwt);
        assertThat(config(true).canUse(principal, needed, POLICY)).isEqualTo(withJwt);
    }
}
