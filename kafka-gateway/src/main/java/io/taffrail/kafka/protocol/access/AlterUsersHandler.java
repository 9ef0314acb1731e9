// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.ongres.scram.common.ScramFunctions;
import com.ongres.scram.common.ScramMechanism;
import io.taffrail.api.v1.UserDescription;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.UserChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * AlterUserScramCredentials: sets and removes the SCRAM credentials of users. The salted password
 * in the request is as good as the password, so only the stored key and server key that are derived
 * from it leave the gateway.
 */
public final class AlterUsersHandler {
    /** Change of one mechanism, which is a removal if it has no upsertion. */
    private record Wish(byte mechanism, Optional<ScramCredentialUpsertion> upsertion) {}

    private AlterUsersHandler() {}

    public static CompletableFuture<AlterUserScramCredentialsResponseData> answer(
            AlterUserScramCredentialsRequestData request, KafkaCall call) {
        Map<String, List<Wish>> wishes = new LinkedHashMap<>();
        for (ScramCredentialDeletion each : request.deletions()) {
            wishes.computeIfAbsent(each.name(), first -> new ArrayList<>())
                    .add(new Wish(each.mechanism(), Optional.empty()));
        }
        for (ScramCredentialUpsertion each : request.upsertions()) {
            wishes.computeIfAbsent(each.name(), first -> new ArrayList<>())
                    .add(new Wish(each.mechanism(), Optional.of(each)));
        }
        CompletableFuture<Map<String, UserDescription>> present =
                GatewayAccessCalls.requireAdministrator(call.caller())
                        .thenCompose(allowed -> DescribeUsersHandler.find(call, wishes.keySet()));
        return call.each(
                        wishes.keySet(),
                        name ->
                                present.thenCompose(users ->
                                                alter(
                                                        call,
                                                        name,
                                                        wishes.get(name),
                                                        Optional.ofNullable(users.get(name))))
                                        .exceptionally(KafkaAdminOutcome::ofFailure)
                                        .thenApply(outcome ->
                                                new AlterUserScramCredentialsResult()
                                                        .setUser(name)
                                                        .setErrorCode(outcome.code())
                                                        .setErrorMessage(outcome.message())))
                .thenApply(new AlterUserScramCredentialsResponseData()::setResults);
    }

    private static CompletableFuture<KafkaAdminOutcome> alter(
            KafkaCall call, String name, List<Wish> wishes, Optional<UserDescription> present) {
        if (wishes.size() > 1) {
            return refuse(Errors.DUPLICATE_RESOURCE, "the request changes this user twice");
        }
        Wish wish = wishes.get(0);
        Optional<ScramVariant> mechanism =
                ScramVariant.named(
                        org.apache.kafka.clients.admin.ScramMechanism.fromType(wish.mechanism)
                                .mechanismName());
        if (mechanism.isEmpty()) {
            return refuse(
                    Errors.UNSUPPORTED_SASL_MECHANISM,
                    "the mechanism must be one of " + List.of(ScramVariant.values()));
        }
        UserChange change;
        try {
            change =
                    wish.upsertion.isPresent()
                            ? UserChange.set(
                                    name, List.of(verifier(mechanism.get(), wish.upsertion.get())))
                            : new UserChange(name, List.of(), List.of(mechanism.get()), false);
        } catch (IllegalArgumentException e) {
            return refuse(Errors.UNACCEPTABLE_CREDENTIAL, e.getMessage());
        }
        if (wish.upsertion.isEmpty()
                && present.stream()
                        .flatMap(user -> user.getMechanismsList().stream())
                        .noneMatch(each -> each.getMechanismValue() == wish.mechanism)) {
            return refuse(
                    Errors.RESOURCE_NOT_FOUND, "there is no such user with " + mechanism.get());
        }
        return KafkaAdminOutcome.of(
                GatewayAccessCalls.alter(call.caller(), AccessChange.of(change)));
    }

    private static ScramPasswordVerifier verifier(
            ScramVariant mechanism, ScramCredentialUpsertion wish) {
        if (wish.saltedPassword().length != mechanism.keyBytes()) {
            throw new IllegalArgumentException(
                    "a salted password of %s has %d bytes"
                            .formatted(mechanism, mechanism.keyBytes()));
        }
        ScramMechanism scram = ScramMechanism.byName(mechanism.toString());
        return ScramPasswordVerifier.of(
                mechanism,
                wish.iterations(),
                wish.salt(),
                ScramFunctions.storedKey(
                        scram, ScramFunctions.clientKey(scram, wish.saltedPassword())),
                ScramFunctions.serverKey(scram, wish.saltedPassword()));
    }

    private static CompletableFuture<KafkaAdminOutcome> refuse(Errors error, String why) {
        return completedFuture(new KafkaAdminOutcome(error, why));
    }
}
