// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.logstore.RestartPoint;

/**
 * Tells a replica that the metadata has made the leader of a tiered partition whether it may begin
 * to lead (S8, S16). It may have to wait, or to restart its log first.
 */
public sealed interface TierLeaderAdmission {
    /** The replica may not lead yet. */
    record Waiting() implements TierLeaderAdmission {}

    /** The replica may lead once its log has begun again at this point. */
    record AfterRestart(RestartPoint point) implements TierLeaderAdmission {}

    record Granted() implements TierLeaderAdmission {}
}
