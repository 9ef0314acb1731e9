// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.grpc.Context;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.access.ResourceKind;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Identity and rights of the caller, for handlers that list things or give out ids. Thread-safe.
 *
 * @param principal proven name of the client; empty on a node without security, and if the caller
 *     is another node, which has checked its client itself
 * @param rights returns the rights at present
 * @param onDenial receives the permissions that the caller asked for by name and lacks, for the
 *     audit log
 * @param onRefusal receives a refusal that the handler decided, for the audit log
 */
public record CallRights(
        Optional<String> principal,
        Supplier<PrincipalRights> rights,
        Consumer<List<Permission>> onDenial,
        Consumer<LogFailure> onRefusal) {
    static final Context.Key<CallRights> KEY =
            Context.keyWithDefault(
                    "taffrail-rights",
                    new CallRights(
                            Optional.empty(), () -> PrincipalRights.ALL, denied -> {}, why -> {}));

    /**
     * Returns those of the call that this thread handles. A node without security gives all rights.
     */
    public static CallRights current() {
        return KEY.get();
    }

    /**
     * Returns why the caller lacks a permission that its request did not name, and reports that.
     */
    public Optional<LogFailure> refusalOf(Permission needed) {
        if (principal.isEmpty() || rights.get().allows(needed)) {
            return Optional.empty();
        }
        LogFailure why = new CallerIdentity(principal.get(), Long.MAX_VALUE).lacks(needed);
        onRefusal.accept(why);
        return Optional.of(why);
    }

    /** Returns the names of the topics or groups that the caller may describe. */
    public List<NamePattern> visible(ResourceKind kind) {
        return rights.get().visible(kind);
    }
}
