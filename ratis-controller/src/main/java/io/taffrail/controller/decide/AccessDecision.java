// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;

/** Decision on a change of rules and quotas. */
final class AccessDecision {
    private AccessDecision() {}

    static Decision decide(Draft draft, AccessChange change) {
        if (!draft.supports(FeatureLevel.ACCESS)) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.FEATURE_LEVEL_TOO_LOW,
                                    "rules and quotas need a newer feature level: upgrade all nodes, then run 'taffrail cluster finalize'")
                            .with("required", FeatureLevel.ACCESS));
        }
        AccessPolicy after = draft.image().access().apply(change);
        if (after.rules().size() + after.quotas().size() > AccessPolicy.MAX_SIZE) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.TOO_MANY_RULES,
                                    "a cluster holds at most %d rules and quotas: replace some by prefixes"
                                            .formatted(AccessPolicy.MAX_SIZE))
                            .with("limit", AccessPolicy.MAX_SIZE));
        }
        if (!after.equals(draft.image().access())) {
            draft.add(new MetadataChange.AccessChanged(change));
        }
        return draft.accept(new Reply.Done());
    }
}
