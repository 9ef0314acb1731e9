// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.AlterAccessRequest;
import io.taffrail.api.v1.ScramMechanism;
import io.taffrail.api.v1.ScramVerifier;
import io.taffrail.api.v1.UserDescription;
import io.taffrail.model.access.Mechanism;
import io.taffrail.model.access.User;
import io.taffrail.model.access.UserChange;
import io.taffrail.model.access.Verifier;
import java.util.List;

/** Translator of users. Reading an invalid one throws {@link IllegalArgumentException}. */
public final class UserTranslator {
    private UserTranslator() {}

    static io.taffrail.api.v1.UserChange toProto(UserChange change) {
        return io.taffrail.api.v1.UserChange.newBuilder()
                .setName(change.name())
                .addAllVerifiers(change.verifiers().stream().map(UserTranslator::toProto).toList())
                .addAllRemovedMechanisms(
                        change.removed().stream().map(UserTranslator::toProto).toList())
                .setMustBeNew(change.mustBeNew())
                .build();
    }

    static UserChange toModel(io.taffrail.api.v1.UserChange proto) {
        return new UserChange(
                proto.getName(),
                proto.getVerifiersList().stream().map(UserTranslator::toModel).toList(),
                proto.getRemovedMechanismsList().stream().map(UserTranslator::toModel).toList(),
                proto.getMustBeNew());
    }

    private static ScramVerifier toProto(Verifier verifier) {
        return ScramVerifier.newBuilder()
                .setMechanism(toProto(verifier.mechanism()))
                .setIterations(verifier.iterations())
                .setSalt(bytes(verifier.salt()))
                .setStoredKey(bytes(verifier.storedKey()))
                .setServerKey(bytes(verifier.serverKey()))
                .setSecret(bytes(verifier.secret()))
                .build();
    }

    private static ByteString bytes(String base64) {
        return ByteString.copyFrom(Verifier.bytes(base64));
    }

    private static Verifier toModel(ScramVerifier proto) {
        return Verifier.of(
                        toModel(proto.getMechanism()),
                        proto.getIterations(),
                        proto.getSalt().toByteArray(),
                        proto.getStoredKey().toByteArray(),
                        proto.getServerKey().toByteArray())
                .withSecret(proto.getSecret().toByteArray());
    }

    /** Returns what a listing may show of a user (U1). */
    public static UserDescription describe(User user) {
        UserDescription.Builder proto = UserDescription.newBuilder().setName(user.name());
        for (Verifier verifier : user.verifiers()) {
            proto.addMechanismsBuilder()
                    .setMechanism(toProto(verifier.mechanism()))
                    .setIterations(verifier.iterations());
        }
        return proto.build();
    }

    /** Returns a request without its salts, keys and secrets, for the audit log (U1). */
    public static AlterAccessRequest withoutKeys(AlterAccessRequest request) {
        AlterAccessRequest.Builder shown = request.toBuilder();
        shown.getUsersBuilderList().stream()
                .flatMap(user -> user.getVerifiersBuilderList().stream())
                .forEach(
                        verifier ->
                                verifier.clearSalt()
                                        .clearStoredKey()
                                        .clearServerKey()
                                        .clearSecret());
        shown.getUsersBuilderList().stream()
                .filter(user -> !User.isName(user.getName())) // it may be a whole token
                .forEach(user -> user.setName("(invalid)"));
        return shown.build();
    }

    public static ScramMechanism toProto(Mechanism mechanism) {
        return switch (mechanism) {
            case SCRAM_SHA_256 -> ScramMechanism.SCRAM_MECHANISM_SHA_256;
            case SCRAM_SHA_512 -> ScramMechanism.SCRAM_MECHANISM_SHA_512;
        };
    }

    public static Mechanism toModel(ScramMechanism proto) {
        return switch (proto) {
            case SCRAM_MECHANISM_SHA_256 -> Mechanism.SCRAM_SHA_256;
            case SCRAM_MECHANISM_SHA_512 -> Mechanism.SCRAM_SHA_512;
            case SCRAM_MECHANISM_UNSPECIFIED, UNRECOGNIZED ->
                    throw new IllegalArgumentException(
                            "the mechanism must be one of " + List.of(Mechanism.values()));
        };
    }
}
