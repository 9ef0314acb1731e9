// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import io.taffrail.model.OffsetAndEpoch;

/**
 * Points to the manifest that lists what a tiered partition has uploaded to the object store. It
 * repeats the facts of that manifest which a new leader needs without reading the store.
 *
 * @param crc32c checksum of the manifest (S12)
 * @param endOffset uploaded end: the exclusive end of the manifest's records
 * @param lastEpoch leader epoch of the last uploaded entry; -1 if there is none
 * @param proof end and epoch of an entry that a log must have to continue the manifest (S8). It is
 *     above the uploaded end if markers of uploaded records are. Its offset is 0 if there is none
 * @param bytes size of the manifest's entries
 */
public record ManifestPointer(
        ObjectName manifest,
        int crc32c,
        long endOffset,
        int lastEpoch,
        OffsetAndEpoch proof,
        long bytes) {}
