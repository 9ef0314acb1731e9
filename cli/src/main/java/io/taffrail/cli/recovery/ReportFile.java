// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.JsonLines;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.recovery.SurvivingNodeReport;
import io.taffrail.model.tier.TierMark;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Writes and reads the report on a surviving node's data directory, as one JSON object. In a
 * disaster recovery, {@code recovery inspect} writes it, and the operator copies it to the other
 * nodes.
 */
final class ReportFile {
    private static final JsonFactory JSON = new JsonFactory();

    private ReportFile() {}

    static void write(JsonGenerator json, SurvivingNodeReport report) throws IOException {
        json.writeStringField("clusterId", report.clusterId());
        json.writeNumberField("nodeId", report.nodeId());
        json.writeStringField("directoryId", report.directoryId().toString());
        json.writeNumberField("featureLevel", report.featureLevel());
        JsonLines.int64(json, "inspectTimeMs", report.inspectTimeMs());
        if (report.controllerVersion().isPresent()) {
            JsonLines.int64(json, "controllerTerm", report.controllerVersion().get().term());
            JsonLines.int64(json, "controllerIndex", report.controllerVersion().get().index());
        }
        if (report.brokerEpoch().isPresent()) {
            JsonLines.int64(json, "brokerEpoch", report.brokerEpoch().getAsLong());
        }
        JsonLines.int64(json, "appliedTerm", report.appliedMetadata().term());
        JsonLines.int64(json, "appliedIndex", report.appliedMetadata().index());
        json.writeArrayFieldStart("logs");
        for (SurvivingNodeReport.Log log : report.logs()) {
            json.writeStartObject();
            json.writeStringField("topic", log.partition().topic());
            json.writeStringField("topicId", log.partition().topicId().toString());
            json.writeNumberField("partition", log.partition().partition());
            JsonLines.int64(json, "startOffset", log.startOffset());
            JsonLines.int64(json, "endOffset", log.endOffset());
            json.writeNumberField("lastEpoch", log.lastEpoch());
            if (log.damaged()) {
                json.writeBooleanField("damaged", true);
            }
            if (log.tier().isPresent()) {
                json.writeStringField("tier", log.tier().get().toString());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /**
     * Reads a report.
     *
     * @throws CommandFailedException if the file is not exactly one complete report
     */
    static SurvivingNodeReport read(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw notAReport(file, "it is a directory", null);
        }
        try (InputStream in = Files.newInputStream(file);
                JsonParser json = JSON.createParser(in)) {
            json.nextToken();
            Fields report = Fields.read(json);
            if (json.nextToken() != null) {
                throw new IllegalArgumentException("it has more than one object");
            }
            return survivor(report);
        } catch (JsonProcessingException e) {
            throw notAReport(file, "it is incomplete, or not JSON", e);
        } catch (IllegalArgumentException e) {
            throw notAReport(file, e.getMessage(), e);
        }
    }

    private static CommandFailedException notAReport(Path file, String why, Throwable cause) {
        return new CommandFailedException(
                file + " is not a report of 'taffrail recovery inspect -o json': " + why, cause);
    }

    private static SurvivingNodeReport survivor(Fields report) {
        return new SurvivingNodeReport(
                report.text("clusterId"),
                report.int32("nodeId"),
                DirectoryId.parse(report.text("directoryId")),
                report.int32("featureLevel"),
                report.int64("inspectTimeMs"),
                report.has("controllerTerm")
                        ? Optional.of(
                                new MetadataVersion(
                                        report.int64("controllerTerm"),
                                        report.int64("controllerIndex")))
                        : Optional.empty(),
                report.has("brokerEpoch")
                        ? OptionalLong.of(report.int64("brokerEpoch"))
                        : OptionalLong.empty(),
                new MetadataVersion(report.int64("appliedTerm"), report.int64("appliedIndex")),
                report.list("logs").stream().map(ReportFile::log).toList());
    }

    private static SurvivingNodeReport.Log log(Fields log) {
        return new SurvivingNodeReport.Log(
                new TopicPartition(
                        log.text("topic"),
                        TopicId.parse(log.text("topicId")),
                        log.int32("partition")),
                log.int64("startOffset"),
                log.int64("endOffset"),
                log.int32("lastEpoch"),
                log.has("damaged") && Boolean.parseBoolean(log.text("damaged")),
                log.has("tier") ? Optional.of(tier(log.text("tier"))) : Optional.empty());
    }

    private static TierMark tier(String text) {
        return TierMark.parse(text)
                .orElseThrow(() ->
                        new IllegalArgumentException("the field 'tier' of a log was changed"));
    }

    /** Fields of an object: plain values, and lists of objects. */
    private record Fields(Map<String, String> values, Map<String, List<Fields>> lists) {
        static Fields read(JsonParser json) throws IOException {
            if (json.currentToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("expected an object");
            }
            Fields fields = new Fields(new HashMap<>(), new HashMap<>());
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                if (json.nextToken() == JsonToken.START_ARRAY) {
                    List<Fields> list = new ArrayList<>();
                    while (json.nextToken() != JsonToken.END_ARRAY) {
                        list.add(read(json));
                    }
                    fields.lists.put(name, list);
                } else {
                    fields.values.put(name, json.getText());
                    json.skipChildren();
                }
            }
            return fields;
        }

        boolean has(String name) {
            return values.containsKey(name);
        }

        String text(String name) {
            return required(values, name);
        }

        int int32(String name) {
            return Integer.parseInt(text(name));
        }

        long int64(String name) {
            return Long.parseLong(text(name));
        }

        List<Fields> list(String name) {
            return required(lists, name);
        }

        private static <T> T required(Map<String, T> from, String name) {
            if (!from.containsKey(name)) {
                throw new IllegalArgumentException("'" + name + "' is missing");
            }
            return from.get(name);
        }
    }
}
