// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;

/**
 * Holds the answer to a member's JoinGroup request in a {@code ClassicGroup}.
 *
 * @param members all members if the receiver is the leader, otherwise none
 */
public record JoinAnswer(
        KafkaGroupError verdict,
        String memberId,
        int generation,
        String protocolType,
        String protocol,
        String leaderId,
        boolean skipAssignment,
        List<ClassicMemberView> members) {

    public static JoinAnswer refusal(KafkaGroupError verdict, String memberId) {
        return new JoinAnswer(verdict, memberId, -1, "", "", "", false, List.of());
    }
}
