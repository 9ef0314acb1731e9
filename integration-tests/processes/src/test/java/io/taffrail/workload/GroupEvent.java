// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

/** Action of a member of a consumer group in one partition. */
public sealed interface GroupEvent {
    String member();

    record Assigned(String member) implements GroupEvent {}

    record Processed(String member, History.Place place) implements GroupEvent {}

    /** The member has returned the partition in order. */
    record Revoked(String member) implements GroupEvent {}

    /** The member was notified that the partition has been taken from it. */
    record Lost(String member) implements GroupEvent {}
}
