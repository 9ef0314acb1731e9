// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.ConsumerRecord;
import java.io.IOException;

/** Receiver of records. */
public interface RecordSink {
    void accept(ConsumerRecord record) throws IOException;
}
