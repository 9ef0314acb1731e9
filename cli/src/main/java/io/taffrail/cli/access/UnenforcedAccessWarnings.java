// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.cli.OptionalAnswer;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.Quota;
import java.util.List;

/**
 * Warns the operator of access rules and quotas that the cluster stores but does not enforce,
 * because it does not require TLS or the principal is exempt.
 */
public final class UnenforcedAccessWarnings {
    static final String WITHOUT_TLS =
            "the broker does not enforce TLS, so callers without it may do everything: no rule or quota applies to them";

    private UnenforcedAccessWarnings() {}

    /** Asks the cluster about all rules and quotas, and about these quotas in particular. */
    public static List<String> warnings(RemoteAdmin admin, List<Quota> quotas) {
        if (OptionalAnswer.of(admin.access().caller())
                .filter(caller -> !caller.value().enforced())
                .isPresent()) {
            return List.of(WITHOUT_TLS);
        }
        return quotas.stream()
                .map(Quota::principal)
                .filter(principal -> !principal.prefix() && isExempt(admin, principal.text()))
                .map(principal ->
                        "the quota of "
                                + principal
                                + " has no effect, because it is in security.administrators or security.nodes")
                .toList();
    }

    private static boolean isExempt(RemoteAdmin admin, String principal) {
        return OptionalAnswer.of(
                        admin.access().check(principal, Permission.onCluster(Operation.ADMIN)))
                .map(AdminReply::value)
                .filter(check -> check.allowed() && check.rule().isEmpty())
                .isPresent();
    }
}
