// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

/** Chooses which records of an entry are kept when compaction rewrites it. */
@FunctionalInterface
public interface CompactionRecordFilter {
    /**
     * Returns whether to keep a record. Called once for each record, in offset order.
     *
     * @param record cursor at the record. The filter must not move it or keep a reference to it.
     */
    boolean keep(RecordCursor record, long offset);
}
