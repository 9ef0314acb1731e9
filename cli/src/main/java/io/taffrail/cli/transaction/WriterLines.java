// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.transaction;

import io.taffrail.cli.JsonLines;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * Prints one JSON line for each transactional producer ("writer") or transaction in an admin reply,
 * with the writer's id in the form that {@code transaction abort} takes.
 */
final class WriterLines {
    private WriterLines() {}

    /**
     * Prints each message of a repeated field as one line. Adds the field "writerId", because
     * {@code transaction abort} takes the id in that form.
     */
    static void print(OutputStream out, AdminReply<?> reply, String field, List<Long> writerIds)
            throws IOException {
        try (JsonLines lines = new JsonLines(out)) {
            for (int i = 0; i < writerIds.size(); i++) {
                int index = i;
                lines.line(json -> {
                    json.writeStringField("writerId", WriterIds.format(writerIds.get(index)));
                    ProtoJson.fieldsOf(json, reply, field, index);
                });
            }
        }
    }
}
