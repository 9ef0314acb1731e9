// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import io.taffrail.model.group.Assignor;
import java.util.Optional;

/**
 * What a member of the newer protocol has said about itself.
 *
 * @param rack an empty text if it has none
 * @param rebalanceTimeoutMs time in which it must give up partitions
 */
public record Profile(
        String clientId,
        String address,
        String rack,
        int rebalanceTimeoutMs,
        Subscription subscription,
        Optional<Assignor> assignor) {
    static final Profile NONE = new Profile("", "", "", 0, Subscription.NONE, Optional.empty());
}
