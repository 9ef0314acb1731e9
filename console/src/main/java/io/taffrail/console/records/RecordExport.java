// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import java.io.IOException;
import java.io.OutputStream;

/** Format of downloads. The command line gives its own, so that {@code produce} reads them. */
public interface RecordExport {
    /** Returns a writer of records to a stream. It buffers nothing. */
    RecordSink to(OutputStream out) throws IOException;
}
