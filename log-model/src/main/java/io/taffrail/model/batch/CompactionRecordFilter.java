// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

/** Choice of the records that compaction keeps. */
@FunctionalInterface
public interface CompactionRecordFilter {
    /**
     * Returns whether to keep a record. Called once for each record, in offset order.
     *
     * @param record cursor at the record. The filter must not move it or keep a reference to it.
     */
    boolean keep(RecordCursor record, long offset);
}
