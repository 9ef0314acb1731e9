// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

/**
 * Bugs that {@link GroupHistory} and {@link BuggyRules} add to a correct coordinator from outside,
 * by changing its events, its state or what it sends. The checks must find each of them.
 */
public enum GroupBug {
    NONE,
    /** Messages do not wait until the records are committed (G6). */
    SENT_BEFORE_COMMITTED,
    /** A revoked partition counts as released at once (G3). */
    REASSIGNED_BEFORE_RELEASED,
    /** A release counts under any grant (G1). */
    RELEASE_WITHOUT_GRANT,
    /** A commit counts under any grant (G1). */
    COMMITS_NOT_FENCED,
    /** An older commit overwrites a newer one (G8). */
    COMMITS_MOVE_BACK,
    /** Each coordinator counts its grants from the same number (G1). */
    GRANTS_START_AGAIN,
    /** A process that replaces another one gets its grants (G11). */
    NEW_PROCESS_KEEPS_GRANTS,
    /** A returning member is believed to own exactly what the record says (G5). */
    LISTS_NOT_COMPARED,
    /** Messages on a replaced stream count as those of the new one (G11). */
    REPLACED_STREAM_COUNTS,
    /** A new coordinator removes owners that are not connected (G5). */
    NO_WAIT_FOR_MISSING_MEMBERS,
    /** A new coordinator has not read the end of its log (G5). */
    SERVES_BEFORE_ALL_IS_READ,
    /** A reset changes the position only (G1). */
    RESET_KEEPS_GRANT,
    /** A process may take over a missing member whose name it has (G11). */
    NAME_IS_PROOF,
    /** The start of a group is not stored before its first commit (G7). */
    START_NOT_STORED,
    /** Positions are deleted if the metadata, however old, lacks their topic (G10). */
    OLD_METADATA_DELETES_POSITIONS,
    /** Replay ignores a new owner if the last one did not release the partition (G5). */
    REPLAY_COMPARES_RECORDS
}
