// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerRecord;
import java.util.List;

/**
 * Keeps copies of the keys and values that a handler gets, and restores them if it fails. The
 * handler may have changed the arrays in place, and a retry or dead letter needs the originals. For
 * one thread.
 */
final class RecordBytesSnapshot {
    private final List<ConsumerRecord> records;
    private final byte[][] copies; // key and value of each record

    RecordBytesSnapshot(List<ConsumerRecord> records) {
        this.records = records;
        this.copies = new byte[2 * records.size()][];
        for (int n = 0; n < copies.length; n++) {
            copies[n] = original(n) == null ? null : original(n).clone();
        }
    }

    private byte[] original(int n) {
        ConsumerRecord record = records.get(n / 2);
        return n % 2 == 0 ? record.key() : record.value();
    }

    void restore() {
        for (int n = 0; n < copies.length; n++) {
            if (copies[n] != null) {
                System.arraycopy(copies[n], 0, original(n), 0, copies[n].length);
            }
        }
    }
}
