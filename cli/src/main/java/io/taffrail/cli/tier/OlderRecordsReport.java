// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.Streams;
import io.taffrail.tier.bucket.OlderManifestRecords;
import io.taffrail.tier.bucket.StoredTopic;
import java.io.IOException;
import java.util.List;

/**
 * Reports the records of a tiered topic that only older manifests in the object store still list.
 * They are a warning and not an error, because a backup that only adds files also has them after
 * each ordinary expiry.
 */
record OlderRecordsReport(String topic, List<OlderManifestRecords> found) {
    static OlderRecordsReport of(StoredTopic topic, long nowMs) {
        return new OlderRecordsReport(topic.name(), topic.lastingOlderRecords(nowMs));
    }

    List<Integer> partitions() {
        return found.stream().map(each -> each.manifest().partition()).toList();
    }

    void warn(Streams streams) {
        OlderManifestRecords.warnings(topic, found).forEach(streams.err()::warn);
    }

    void writeField(JsonGenerator json) throws IOException {
        if (found.isEmpty()) {
            return;
        }
        json.writeArrayFieldStart("olderManifests");
        for (OlderManifestRecords each : found) {
            json.writeStartObject();
            json.writeNumberField("partition", each.manifest().partition());
            JsonLines.int64(json, "fromOffset", each.fromOffset());
            JsonLines.int64(json, "endOffset", each.endOffset());
            json.writeStringField("manifest", each.manifest().toString());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
