// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

/**
 * Violations of the rules in docs/internals/transaction-rules.md, which the invariants must find.
 */
enum TransactionBug {
    NONE,
    /** T1: any number commits as the writer's next one. */
    COMMIT_IGNORES_NUMBER,
    /** T1: a later number commits as the writer's next one. */
    COMMIT_SKIPS_NUMBER,
    /** T2: a closed writer commits. */
    COMMIT_AFTER_CLOSE,
    /** T2: a new writer leaves the earlier one with its name open. */
    OPEN_DOES_NOT_FENCE,
    /** T2: a process that reopens is treated as a new one. */
    REPLACES_IGNORED,
    /** T3: a leader confirms a share with any number of records. */
    NO_SHARE_CHECK,
    /** T3: a leader confirms records that are not committed. */
    CHECK_ABOVE_WATERMARK,
    /** T4: a batch with a used sequence counts as a duplicate, even with other content. */
    ADOPT_DUPLICATE,
    /** T4: another request with the last number is answered with "committed". */
    NO_DIGEST,
    /** T5: the writer's record and the position are separate batches. */
    SPLIT_DECISION,
    /** T5: answers and markers do not wait for the coordinator's log. */
    ANSWER_BEFORE_COMMIT,
    /** T6: a position with an old grant commits. */
    NO_GRANT_CHECK,
    /** T6: a position need not continue the stored one. */
    NO_FROM_CHECK,
    /** T6: a member commits its position after an abort. */
    RELEASE_UNCOMMITTED,
    /** T7: a marker ends all open transactions of its writer. */
    MARKER_IGNORES_NUMBER,
    /** T7: a marker also commits the records above its count. */
    MARKER_IGNORES_COUNT,
    /** T7: a marker commits the batches of another attempt. */
    MARKER_IGNORES_EPOCH,
    /** T7: a leader confirms a marker without a write if the transaction is not open. */
    SKIP_NEEDLESS_MARKER,
    /** T7: a leader confirms a marker that is not committed. */
    CONFIRM_MARKER_EARLY,
    /** T7: the coordinator sends each marker once. */
    NO_RESEND_OF_MARKERS,
    /** T7: a topic that old metadata lacks counts as deleted. */
    OLD_METADATA_DELETES_SHARES,
    /** T8: leaders do not ask about open transactions. */
    LEADER_NEVER_ASKS,
    /** T8: a leader aborts a transaction after the timeout, without asking. */
    LEADER_ABORTS_ALONE,
    /** T8: the timeout aborts a share, but leaves its writer open. */
    TIMEOUT_WITHOUT_CLOSE,
    /** T8: the coordinator answers about an unknown writer without a tombstone. */
    UNKNOWN_WITHOUT_WRITE,
    /** T9: a closed writer is forgotten while it lists shares. */
    FORGET_WITH_SHARES,
    /** T9: a forgotten writer is answered with "aborted". */
    UNKNOWN_MEANS_ABORTED,
    /** T10: readers pass open transactions. */
    READ_TO_WATERMARK,
    /** T10: a marker that is not committed moves the stable offset. */
    STABLE_BEFORE_COMMIT,
    /** T11: readers get aborted batches. */
    SERVE_ABORTED,
    /** T12: a truncation leaves the open and aborted transactions as they were. */
    KEEP_STATE_ON_TRUNCATION,
    /** T12: a replica knows no aborted transaction after a crash. */
    CRASH_LOSES_ABORTED_RANGES,
    /** T12: a replica forgets its open transactions when one of them is old. */
    OPEN_TRANSACTION_EXPIRES,
    /** T13: compaction passes the stable offset. */
    COMPACT_ABOVE_STABLE,
    /** T13: an aborted record supersedes earlier ones with its key. */
    ABORTED_SUPERSEDES,
    /** T13: the compacted part of a log has batches without their markers. */
    DROP_MARKER_BEFORE_DATA,
    /** T13: compaction drops a marker that a follower still needs. */
    DROP_MARKER_BEFORE_REPLICAS,
    /** T13: retention deletes up to the high watermark. */
    RETENTION_PASSES_STABLE_OFFSET,
}
