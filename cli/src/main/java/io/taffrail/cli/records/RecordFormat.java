// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.client.ConsumerRecord;
import java.io.IOException;
import java.io.OutputStream;

/** Output format for records. */
public interface RecordFormat {
    /** Returns a sink that writes records in this format to {@code out}, without a buffer. */
    Sink to(OutputStream out) throws IOException;

    /** Receiver of records. */
    interface Sink {
        /** Writes one record and its end, such as a newline. */
        void write(ConsumerRecord record) throws IOException;
    }

    /** Returns the format that writes the value and a newline. A tombstone is an empty line. */
    static RecordFormat value() {
        return RecordTemplate.parse("{value}", KeyOrValueFormatter.Both.RAW);
    }
}
