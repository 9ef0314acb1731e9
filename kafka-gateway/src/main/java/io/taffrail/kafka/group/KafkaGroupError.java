// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

/**
 * Names the result of a request from a member of a Kafka group; {@code NONE} is success. The
 * constants have the names of Kafka's error codes.
 */
public enum KafkaGroupError {
    NONE,
    MEMBER_ID_REQUIRED,
    UNKNOWN_MEMBER_ID,
    FENCED_INSTANCE_ID,
    UNRELEASED_INSTANCE_ID,
    FENCED_MEMBER_EPOCH,
    STALE_MEMBER_EPOCH,
    ILLEGAL_GENERATION,
    REBALANCE_IN_PROGRESS,
    INCONSISTENT_GROUP_PROTOCOL,
    INVALID_SESSION_TIMEOUT,
    GROUP_MAX_SIZE_REACHED,
    GROUP_AUTHORIZATION_FAILED,
    INVALID_GROUP_ID,
    COORDINATOR_LOAD_IN_PROGRESS,
    COORDINATOR_NOT_AVAILABLE,
    NOT_COORDINATOR
}
