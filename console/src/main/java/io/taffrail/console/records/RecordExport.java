// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Writes the records that a user downloads from the console. The command line supplies the
 * implementation, so that its {@code produce} command can read the files.
 */
public interface RecordExport {
    /** Returns a writer of records to a stream. It buffers nothing. */
    RecordSink to(OutputStream out) throws IOException;
}
