// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.RefusedException;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.UserChange;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the exchange and the key derivation with the example of RFC 7677, section 3. */
final class ScramExchangeTest {
    private static final String OWN_NONCE = "rOprNGfwEbeRWgbNEkqO";
    private static final String SERVER_NONCE = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private static final String FIRST = "n,,n=user,r=" + OWN_NONCE;
    private static final String FINAL =
            "c=biws,r="
                    + OWN_NONCE
                    + SERVER_NONCE
                    + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

    /** Keys of the password "pencil". */
    private static final ScramPasswordVerifier VERIFIER =
            new ScramPasswordVerifier(
                    ScramVariant.SCRAM_SHA_256,
                    4_096,
                    "W22ZaJ0SNY7soEsUEjb6gQ==",
                    "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=",
                    "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=",
                    "c2VjcmV0");

    private static ScramExchange begin(String first) throws RefusedException {
        return ScramExchange.begin(first, name -> VERIFIER, SERVER_NONCE);
    }

    @Test
    void answersAsTheRfcDoes() throws RefusedException {
        ScramExchange exchange = begin(FIRST);
        ScramExchange.Proof proof = exchange.read(FINAL);

        assertThat(exchange.serverFirst())
                .isEqualTo("r=" + OWN_NONCE + SERVER_NONCE + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
        UserKey key = proof.check(List.of(VERIFIER)).orElseThrow();
        assertThat(key.caller().principal()).isEqualTo("token:user");
        assertThat(proof.serverFinal(key))
                .isEqualTo("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    }

    @Test
    void anOldPasswordGetsItsOwnSignatureAndKeepsItsTokenUntilItIsRevoked()
            throws RefusedException {
        String other = ScramPasswordVerifier.text(new byte[32]);
        ScramPasswordVerifier next =
                new ScramPasswordVerifier(
                        ScramVariant.SCRAM_SHA_256, 4_096, VERIFIER.salt(), other, other, other);
        AccessPolicy both =
                AccessPolicy.EMPTY.apply(
                        AccessChange.of(UserChange.set("user", List.of(next), List.of(VERIFIER))));
        AccessPolicy revoked = both.apply(AccessChange.of(UserChange.revokeOld("user")));
        ScramExchange.Proof proof =
                ScramExchange.begin(FIRST, name -> next, SERVER_NONCE).read(FINAL);

        UserKey key = proof.check(List.of(next, VERIFIER)).orElseThrow();

        assertThat(proof.serverFinal(key))
                .isEqualTo("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
        assertThat(UserKey.ofToken(key.token(), both)).isPresent();
        assertThat(UserKey.ofToken(key.token().replace(VERIFIER.secret(), other), both)).isEmpty();
        assertThat(UserKey.ofToken(key.token(), revoked)).isEmpty();
        assertThat(key.isValidIn(both)).isTrue();
        assertThat(key.isValidIn(revoked)).isFalse();
    }

    @Test
    void derivesTheKeyOfTheRfcFromItsPassword() {
        assertThat(Scram.accepts(VERIFIER, Scram.clientKey(VERIFIER, "pencil"))).isTrue();
        assertThat(Scram.accepts(VERIFIER, Scram.clientKey(VERIFIER, "Pencil"))).isFalse();
    }

    @Test
    void aProofCountsOnlyInItsOwnExchange() throws RefusedException {
        assertThat(begin(FIRST).read(FINAL.replace("p=d", "p=e")).check(List.of(VERIFIER)))
                .isEmpty();
        assertThat(begin(FIRST.replace("user", "root")).read(FINAL).check(List.of(VERIFIER)))
                .isEmpty();
        assertThatThrownBy(
                        () -> ScramExchange.begin(FIRST, name -> VERIFIER, "another").read(FINAL))
                .isInstanceOf(RefusedException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "n,a=root,n=user,r=x",
                "p=tls-unique,,n=user,r=x",
                "n,,n=user,r=x,tokenauth=true",
                "n,,m=x,n=user,r=x"
            })
    void refusesWhatItCannotHonour(String first) {
        assertThatThrownBy(() -> begin(first)).isInstanceOf(RefusedException.class);
    }

    @Test
    void aTokenNeedsTheKeyTheSecretAndThePresentPassword() throws RefusedException {
        String token = begin(FIRST).read(FINAL).check(List.of(VERIFIER)).orElseThrow().token();
        AccessPolicy policy =
                AccessPolicy.EMPTY.apply(
                        AccessChange.of(UserChange.set("user", List.of(VERIFIER))));

        assertThat(UserKey.ofToken(token, policy)).isPresent();
        assertThat(UserKey.ofToken(token.replace(VERIFIER.secret(), ""), policy)).isEmpty();
        assertThat(
                        UserKey.ofToken(
                                ":key:user:SCRAM-SHA-256:"
                                        + VERIFIER.storedKey()
                                        + ":"
                                        + VERIFIER.secret(),
                                policy))
                .isEmpty();
        assertThat(UserKey.ofToken(token, policy.apply(AccessChange.of(UserChange.delete("user")))))
                .isEmpty();
    }
}
