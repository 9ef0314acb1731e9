// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

/** Formats of the lines that {@code produce} reads. */
enum InputFormat {
    /** The record's value, possibly after a key. */
    VALUE,

    /** The whole record, for {@link JsonRecordReader}. */
    JSON
}
