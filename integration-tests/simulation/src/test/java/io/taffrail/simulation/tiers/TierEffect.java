// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

/** Events that show that a run has reached a part of tiered storage. */
enum TierEffect {
    /** A reader got records that no replica had. */
    REMOTE_READ,
    /** A search found a record that no replica had. */
    REMOTE_SEARCH,
    /** A reader's position had an epoch that no replica remembered (S9). */
    FORGOTTEN_EPOCH,
    /** A broker downloaded records of a partition that it did not lead. */
    FOLLOWER_DOWNLOAD,
    /** A reader got READ_FAILED from the store (S11). */
    FAILED_READ,
    /** An object was deleted that no committed manifest had named (S6). */
    ORPHAN_DELETED,
    /** Retention raised a log start (S5). */
    EXPIRY,
    /** An aborted batch was uploaded (S1). */
    ABORTED_UPLOAD,
    /** A replica was elected with a log below the uploaded end, and then led (S8). */
    LEADER_RESTART,
    /** A deleted topic's tier was emptied after a late PUT (S7). */
    TIER_EMPTIED,
    /** A new cluster read a restored topic, and continued it (S14). */
    RESTORED,
    /** A recovered cluster found later manifests than its controller knew (S16). */
    RECOVERED
}
