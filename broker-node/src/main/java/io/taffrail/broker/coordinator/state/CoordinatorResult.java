// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.List;

/**
 * Holds what a coordinator has decided about a list of events: its next state, the records to
 * append, and the messages and replies to send.
 *
 * @param next state after the decision; valid only if the log accepts the records
 * @param records what to append, as one batch; at most one record for each key
 * @param messages what to send to members, in this order, once these records and all earlier ones
 *     are committed (G6)
 * @param replies an answer to each event, to be sent at the same time
 * @param heartbeats streams to which an empty message is sent at once
 * @param queries questions to leaders, which must be answered with {@link
 *     CoordinatorEvent.StartsFound}
 */
public record CoordinatorResult(
        CoordinatorState next,
        List<GroupRecord> records,
        List<MemberMessage> messages,
        List<CoordinatorReply> replies,
        List<Long> heartbeats,
        List<StartQuery> queries) {}
