// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

/** Result of a member's request. The names are those of Kafka's errors. */
public enum Verdict {
    NONE,
    MEMBER_ID_REQUIRED,
    UNKNOWN_MEMBER_ID,
    FENCED_INSTANCE_ID,
    ILLEGAL_GENERATION,
    REBALANCE_IN_PROGRESS,
    INCONSISTENT_GROUP_PROTOCOL,
    INVALID_SESSION_TIMEOUT,
    GROUP_MAX_SIZE_REACHED,
    GROUP_AUTHORIZATION_FAILED,
    INVALID_GROUP_ID,
    COORDINATOR_NOT_AVAILABLE,
    NOT_COORDINATOR
}
