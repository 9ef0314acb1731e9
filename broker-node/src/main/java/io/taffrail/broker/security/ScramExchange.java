// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.ongres.scram.common.ClientFirstMessage;
import com.ongres.scram.common.ScramFunctions;
import com.ongres.scram.common.ServerFinalMessage;
import com.ongres.scram.common.ServerFirstMessage;
import com.ongres.scram.common.exception.ScramParseException;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the server's side of one SCRAM authentication: answers the client's first message, and
 * checks the proof in its last one. No refusal repeats the client's text. Immutable.
 */
final class ScramExchange {
    private static final int MAX_CHARACTERS = 2_000;
    private static final Pattern FIRST =
            Pattern.compile("([ny],(?:a=([^,]+))?,)(n=([^,]+),r=[^,]+)(,.*)?");
    private static final Pattern FINAL = Pattern.compile("(c=([^,]+),r=([^,]+)(?:,.*)?),p=([^,]+)");

    private final String user;
    private final ScramPasswordVerifier verifier;
    private final String header;
    private final String clientFirstBare;
    private final ServerFirstMessage serverFirst;

    private ScramExchange(
            String user,
            ScramPasswordVerifier verifier,
            String header,
            String clientFirstBare,
            ServerFirstMessage serverFirst) {
        this.user = user;
        this.verifier = verifier;
        this.header = header;
        this.clientFirstBare = clientFirstBare;
        this.serverFirst = serverFirst;
    }

    /**
     * Reads the client's first message.
     *
     * @param verifiers returns a verifier with the salt of a name, or a false one
     */
    static ScramExchange begin(
            String clientFirst,
            Function<String, ScramPasswordVerifier> verifiers,
            String serverNonce)
            throws RefusedException {
        Matcher parts = parse(FIRST, clientFirst);
        if (parts.group(2) != null && !parts.group(2).equals(parts.group(4))) {
            throw CallerIdentity.unknown("a user cannot ask to act as another one");
        }
        if (parts.group(5) != null && parts.group(5).contains("tokenauth=true")) {
            throw CallerIdentity.unknown("Kafka's delegation tokens are not supported");
        }
        try {
            ClientFirstMessage first = ClientFirstMessage.parseFrom("n,," + parts.group(3));
            ScramPasswordVerifier verifier = verifiers.apply(first.getUsername());
            return new ScramExchange(
                    first.getUsername(),
                    verifier,
                    parts.group(1),
                    clientFirst.substring(parts.start(3)),
                    new ServerFirstMessage(
                            first.getClientNonce(),
                            serverNonce,
                            verifier.salt(),
                            verifier.iterations()));
        } catch (ScramParseException | IllegalArgumentException e) {
            throw malformed();
        }
    }

    private static Matcher parse(Pattern form, String message) throws RefusedException {
        Matcher parts = form.matcher(message);
        if (message.length() > MAX_CHARACTERS || !parts.matches()) {
            throw malformed();
        }
        return parts;
    }

    private static RefusedException malformed() {
        return CallerIdentity.unknown("the message is not one of SCRAM without channel binding");
    }

    String user() {
        return user;
    }

    String serverFirst() {
        return serverFirst.toString();
    }

    /** The client's last message, before its proof is checked. */
    final class Proof {
        private final String signed;
        private final byte[] proof;

        private Proof(String signed, byte[] proof) {
            this.signed = signed;
            this.proof = proof;
        }

        ScramVariant mechanism() {
            return verifier.mechanism();
        }

        /** Returns the user's key if the proof fits one of these verifiers of its mechanism. */
        Optional<UserKey> check(List<ScramPasswordVerifier> accepted) {
            return accepted.stream().flatMap(each -> check(each).stream()).findFirst();
        }

        private Optional<UserKey> check(ScramPasswordVerifier against) {
            byte[] signature =
                    ScramFunctions.clientSignature(
                            Scram.of(against),
                            ScramPasswordVerifier.bytes(against.storedKey()),
                            signed);
            // The proof is the client key XOR the signature, so the same step returns that key.
            return UserKey.ifAccepted(user, against, ScramFunctions.clientProof(proof, signature));
        }

        /** Returns the answer that proves the server to the client that has proved this key. */
        String serverFinal(UserKey key) {
            return new ServerFinalMessage(
                            ScramFunctions.serverSignature(
                                    Scram.of(verifier),
                                    ScramPasswordVerifier.bytes(key.verifier().serverKey()),
                                    signed))
                    .toString();
        }
    }

    /** Reads the client's last message. */
    Proof read(String clientFinal) throws RefusedException {
        Matcher parts = parse(FINAL, clientFinal);
        byte[] proof;
        try {
            proof = ScramPasswordVerifier.bytes(parts.group(4));
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
        // Before its version 2.6.1, librdkafka puts its own nonce in front once more.
        if (!parts.group(3).endsWith(serverFirst.getNonce())
                || !parts.group(2).equals(ScramPasswordVerifier.text(header.getBytes(UTF_8)))
                || proof.length != verifier.mechanism().keyBytes()) {
            throw malformed();
        }
        return new Proof(clientFirstBare + "," + serverFirst + "," + parts.group(1), proof);
    }
}
