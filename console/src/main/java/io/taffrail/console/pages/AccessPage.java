// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.Caller;
import io.taffrail.console.web.Parameters;
import io.taffrail.model.access.AccessPolicy;
import java.io.IOException;
import java.time.Duration;

/** Page with the user's identity, and the cluster's rules and quotas. */
final class AccessPage {
    private static final int ROWS = 100;

    private AccessPage() {}

    static void show(Visit visit) throws IOException {
        Parameters query = visit.query();
        Caller caller = visit.need(visit.monitor().caller(), Visit.USUAL);
        Part<AccessPolicy> policy = visit.want(visit.monitor().access(), Duration.ofSeconds(5));
        AccessPolicy known = policy.value().orElse(AccessPolicy.EMPTY);
        visit.render(
                "access",
                "caller",
                caller,
                "absence",
                policy.value().isPresent() ? "" : policy.absence(),
                "rules",
                Paged.of(
                        known.rules().stream()
                                .filter(rule -> Paged.matches(query, rule.toString()))
                                .toList(),
                        query,
                        ROWS),
                "quotas",
                Paged.of(
                        known.quotas().stream()
                                .filter(quota -> Paged.matches(query, quota.principal().toString()))
                                .toList(),
                        query,
                        ROWS));
    }
}
