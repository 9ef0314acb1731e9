// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.broker.node.NodeRecovery;
import io.taffrail.cli.JsonLines;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.RecoveryReview;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code taffrail recovery plan}. */
@Command(
        name = "plan",
        description = {
            "Show what a recovery from these nodes keeps and loses, and the id of the recovered cluster.",
            "Run it on the controller with the highest term, then the highest index. On another node, the command fails and names that controller. It changes no data."
        })
final class RecoveryPlanCommand implements Callable<Integer> {
    private final Streams streams;

    @Mixin private OutputOption output;
    @Mixin private RecoveryArguments arguments;

    RecoveryPlanCommand(Streams streams) {
        this.streams = streams;
    }

    @Override
    public Integer call() throws IOException {
        RecoveryRequest request = arguments.request();
        RecoveryReview review;
        try (NodeRecovery node = arguments.open(streams)) {
            review = node.plan(request);
        }
        if (output.json()) {
            try (JsonLines lines = new JsonLines(streams.out())) {
                lines.line(json -> write(json, request, review));
            }
        } else {
            streams.out().write(PlanText.of(request, review).getBytes(UTF_8));
        }
        return ExitCode.OK;
    }

    private static void write(JsonGenerator json, RecoveryRequest request, RecoveryReview review)
            throws IOException {
        json.writeStringField("clusterId", request.newClusterId().toString());
        json.writeStringField("formerClusterId", request.oldClusterId());
        json.writeNumberField("controllerId", request.newestController().nodeId());
        json.writeStringField(
                "metadataTime", Instant.ofEpochMilli(review.metadataTimeMs()).toString());
        numbers(
                json,
                "nodeIds",
                request.survivors().stream().map(SurvivingNodeReport::nodeId).toList());
        numbers(json, "lostBrokerIds", review.lostBrokerIds());
        json.writeObjectFieldStart("formerRetention");
        for (var topic : review.formerRetention().entrySet()) {
            json.writeObjectFieldStart(topic.getKey());
            for (var setting : topic.getValue().entrySet()) {
                json.writeStringField(setting.getKey(), setting.getValue());
            }
            json.writeEndObject();
        }
        json.writeEndObject();
        json.writeArrayFieldStart("findings");
        for (RecoveryReview.Finding finding : review.findings()) {
            json.writeStartObject();
            json.writeStringField("kind", finding.kind().name());
            json.writeStringField("topic", finding.topic());
            json.writeStringField("topicId", finding.topicId().toString());
            numbers(json, "partitions", finding.partitions());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void numbers(JsonGenerator json, String name, List<Integer> numbers)
            throws IOException {
        json.writeArrayFieldStart(name);
        for (int number : numbers) {
            json.writeNumber(number);
        }
        json.writeEndArray();
    }
}
