// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.ConsumerSettings.OutOfRangePolicy;
import io.taffrail.console.records.OffsetRangeReader;
import io.taffrail.console.records.RecordExport;
import io.taffrail.console.records.RecordQuery;
import io.taffrail.console.records.RecordSink;
import io.taffrail.console.records.SelectedOffsets;
import io.taffrail.console.web.ConsoleExchange;
import io.taffrail.console.web.ConsoleRequestException;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Sends the records that match a query to the browser as a file. An incomplete file must not look
 * complete, so its download fails in the browser, and {@code produce} refuses its last line.
 */
record RecordDownload(ConsolePageRequest visit, RecordQuery query, RecordExport export) {
    void send() throws IOException {
        SelectedOffsets selection =
                SelectedOffsets.of(visit.admin(), query).readable(visit.admin());
        if (!selection.missing().isEmpty()) {
            throw new ConsoleRequestException(
                    503,
                    "Partition "
                            + selection.missing().get(0)
                            + " does not answer, so the file would be incomplete.");
        }
        ConsoleExchange exchange = visit.exchange();
        OutputStream out = exchange.stream("application/jsonl");
        // The name of a topic that exists has no character that needs quoting.
        exchange.set(
                "Content-Disposition",
                "attachment; filename=\"%s%s.jsonl\""
                        .formatted(
                                query.topic(),
                                selection.held().isEmpty() ? "" : "-before-open-transaction"));
        exchange.setIncomplete(true);
        try {
            write(selection, export.to(out));
        } catch (RuntimeException e) {
            if (exchange.isCommitted()) {
                out.write(
                        ("INCOMPLETE download: "
                                        + ConsoleErrorTranslator.explain(e).getMessage()
                                        + "\n")
                                .getBytes(UTF_8));
                out.flush();
            } else { // a page with the reason follows
                exchange.set("Content-Disposition", "inline");
                exchange.setIncomplete(false);
            }
            throw e;
        }
        out.flush();
        exchange.setIncomplete(false);
        out.close();
    }

    private void write(SelectedOffsets selection, RecordSink sink) throws IOException {
        try (OffsetRangeReader reader =
                new OffsetRangeReader(
                        visit.session().client(),
                        OutOfRangePolicy.FAIL,
                        visit.exchange()::requireListener)) {
            reader.read(
                    selection.ranges(),
                    record -> {
                        if (query.filter().test(record)) {
                            sink.accept(record);
                        }
                    });
        }
    }
}
