// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;

/**
 * Holds what a member sends in Kafka's JoinGroup request: its timeouts, and the assignment
 * protocols that it supports.
 *
 * @param protocols strategies of assignment, the preferred one first
 * @param expectsId whether the client can fetch an id before it joins (KIP-394)
 * @param canSkipAssignment whether the client can lead without computing an assignment (KIP-814)
 */
public record ClassicJoinRequest(
        String clientId,
        String address,
        int sessionTimeoutMs,
        int rebalanceTimeoutMs,
        String protocolType,
        List<Protocol> protocols,
        boolean expectsId,
        boolean canSkipAssignment) {

    /** Strategy, with data that only the members understand. */
    public record Protocol(String name, ByteString metadata) {}

    Optional<ByteString> metadata(String protocol) {
        return protocols.stream()
                .filter(each -> each.name.equals(protocol))
                .map(Protocol::metadata)
                .findFirst();
    }

    /** Returns an estimate of the memory of a member with these terms. */
    public long bytes() {
        return 1_024
                + clientId.length()
                + protocolType.length()
                + protocols.stream()
                        .mapToLong(each -> 128 + each.name.length() + each.metadata.size())
                        .sum();
    }
}
