// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UserTest {
    private static ScramPasswordVerifier verifier(
            ScramVariant mechanism, int password, int secret) {
        byte[] key = new byte[mechanism.keyBytes()];
        key[0] = (byte) password;
        return ScramPasswordVerifier.of(mechanism, 4_096, new byte[1], key, key)
                .withSecret(new byte[] {(byte) secret});
    }

    private static final ScramPasswordVerifier SHORT = verifier(ScramVariant.SCRAM_SHA_256, 1, 1);
    private static final ScramPasswordVerifier LONG = verifier(ScramVariant.SCRAM_SHA_512, 1, 1);
    private static final User BOTH = new User("a", List.of(SHORT, LONG));

    @Test
    void theSamePasswordKeepsItsSecretAndSoItsCalls() {
        assertThat(
                        BOTH.after(
                                UserChange.set(
                                        "a",
                                        List.of(
                                                SHORT.withSecret(new byte[2]),
                                                LONG.withSecret(new byte[2])))))
                .isEqualTo(BOTH);
    }

    @Test
    void verifiersThatWereSetTogetherEndTogether() {
        ScramPasswordVerifier next = verifier(ScramVariant.SCRAM_SHA_512, 2, 2);

        assertThat(BOTH.after(UserChange.set("a", List.of(next))).verifiers())
                .containsExactly(next);
        assertThat(
                        BOTH.after(
                                        new UserChange(
                                                "a",
                                                List.of(),
                                                List.of(ScramVariant.SCRAM_SHA_256),
                                                false))
                                .verifiers())
                .isEmpty();
        assertThat(
                        new User("a", List.of(SHORT))
                                .after(UserChange.set("a", List.of(next)))
                                .verifiers())
                .containsExactly(SHORT, next);
    }

    @Test
    void thePartsOfAPolicyRestoreItsUsersAndAcls() {
        KafkaAcl acl =
                new KafkaAcl(User.principalOf("a"), "TOPIC", NamePattern.ALL, "ALTER_CONFIGS");
        AccessPolicy policy =
                AccessPolicy.EMPTY.apply(
                        AccessChange.of(UserChange.set("a", BOTH.verifiers()))
                                .withAcls(List.of(acl), List.of()));
        List<AccessChange> parts = new ArrayList<>();
        policy.forEachPart(parts::add);

        AccessPolicy restored = AccessPolicy.EMPTY;
        for (AccessChange part : parts) {
            restored = restored.apply(part);
        }
        assertThat(restored.users()).containsExactly(BOTH);
        assertThat(restored.acls()).containsExactly(acl);
        assertThat(restored.rightsOf("token:a").allows(Permission.onTopic(Operation.ALTER, "t")))
                .isTrue();
        assertThat(parts.toString()).doesNotContain(SHORT.storedKey(), LONG.storedKey());
    }
}
