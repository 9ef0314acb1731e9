// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.HealthProblem;
import java.io.IOException;
import java.util.List;
import java.util.OptionalDouble;

/**
 * Writes the figures of {@code taffrail top} as JSON. Inner objects have the fields of the messages
 * in the .proto files.
 */
final class TopJson {
    private TopJson() {}

    /** Writes the view of a sample with these rows, which are partitions. */
    static void write(JsonGenerator json, TopSampler.Sample sample, TopView view, List<TopRow> rows)
            throws IOException {
        json.writeBooleanField("healthy", view.problems().isEmpty());
        json.writeArrayFieldStart("reasons");
        for (HealthProblem problem : view.problems()) {
            json.writeString(problem.toString());
        }
        json.writeEndArray();
        rate(json, view.recordsPerSecond());
        json.writeObjectFieldStart("cluster");
        ProtoJson.fields(json, sample.cluster());
        json.writeEndObject();
        json.writeArrayFieldStart("brokers");
        for (TopView.Broker broker : view.brokers()) {
            json.writeStartObject();
            json.writeNumberField("brokerId", broker.summary().brokerId());
            json.writeNumberField("leaderCount", broker.leaders());
            json.writeNumberField("replicaCount", broker.replicas());
            rate(json, broker.recordsPerSecond());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayFieldStart("partitions");
        for (TopRow row : rows) {
            TopRow.Partition partition = (TopRow.Partition) row;
            json.writeStartObject();
            json.writeStringField("topic", partition.topic());
            rate(json, partition.recordsPerSecond());
            json.writeObjectFieldStart("partition");
            ProtoJson.fieldsOf(
                    json,
                    sample.topics().get(partition.topic()),
                    "partitions",
                    partition.state().partition());
            json.writeEndObject();
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void rate(JsonGenerator json, OptionalDouble recordsPerSecond)
            throws IOException {
        if (recordsPerSecond.isPresent()) {
            json.writeNumberField(
                    "recordsPerSecond", Math.round(recordsPerSecond.getAsDouble() * 10) / 10.0);
        }
    }
}
