// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.Caller;
import io.taffrail.client.admin.UserDescription;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.User;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Page with the user's identity, and the cluster's users, rules and quotas. */
public final class AccessPage {
    private static final int ROWS = 100;

    /** User with all rules that apply to it, also through prefixes. */
    public record UserRow(UserDescription user, List<AccessRule> rules) {}

    private AccessPage() {}

    static void show(ConsolePageRequest visit) throws IOException {
        HttpParameters query = visit.query();
        Caller caller = visit.need(visit.monitor().caller(), ConsolePageRequest.USUAL);
        PageSection<AccessPolicy> policy =
                visit.want(visit.monitor().access(), Duration.ofSeconds(5));
        AccessPolicy known = policy.value().orElse(AccessPolicy.EMPTY);
        PageSection<List<UserDescription>> listed =
                visit.want(visit.monitor().users(), Duration.ofSeconds(5));
        ConsoleListPage<UserDescription> users =
                ConsoleListPage.of(
                        listed.value().orElse(List.of()).stream()
                                .filter(user ->
                                        ConsoleListPage.matches(
                                                query, User.principalOf(user.name()).text()))
                                .toList(),
                        query,
                        ROWS);
        visit.render(
                "access",
                "caller",
                caller,
                "users",
                users,
                "userRows",
                users.items().stream()
                        .map(user ->
                                new UserRow(
                                        user,
                                        known.rightsOf(User.principalOf(user.name()).text())
                                                .rules()))
                        .toList(),
                "usersAbsence",
                listed.value().isPresent() ? "" : listed.absence(),
                "absence",
                policy.value().isPresent() ? "" : policy.absence(),
                "rules",
                ConsoleListPage.of(
                        known.rules().stream()
                                .filter(rule -> ConsoleListPage.matches(query, rule.toString()))
                                .toList(),
                        query,
                        ROWS),
                "quotas",
                ConsoleListPage.of(
                        known.quotas().stream()
                                .filter(quota ->
                                        ConsoleListPage.matches(
                                                query, quota.principal().toString()))
                                .toList(),
                        query,
                        ROWS));
    }
}
