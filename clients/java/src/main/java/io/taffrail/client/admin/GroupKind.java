// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/** Kind of a consumer group: how its members share records. */
public enum GroupKind {
    /** A kind that is newer than this client. */
    UNKNOWN,
    /** Each partition has one owner at a time. */
    CONSUMER,
    /** Another program, such as the Kafka gateway, keeps the members and assigns the partitions. */
    LEASED
}
