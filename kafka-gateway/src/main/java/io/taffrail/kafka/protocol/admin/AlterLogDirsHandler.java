// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import com.google.common.collect.Maps;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * AlterReplicaLogDirs: moves nothing, because a broker has only one data directory. It accepts that
 * directory, which the reassignment plans of Kafka's tools name, and refuses any other.
 */
public final class AlterLogDirsHandler {
    private AlterLogDirsHandler() {}

    public static CompletableFuture<AlterReplicaLogDirsResponseData> answer(
            AlterReplicaLogDirsRequestData request, KafkaCall call) {
        Map<KafkaPartition, String> wanted = new LinkedHashMap<>();
        for (var directory : request.dirs()) {
            for (var topic : directory.topics()) {
                topic.partitions()
                        .forEach(number ->
                                wanted.put(
                                        new KafkaPartition(topic.name(), number),
                                        directory.path()));
            }
        }
        return KafkaReplicaAdminSteps.requireAllowed(call)
                .thenCompose(allowed ->
                        KafkaReplicaAdminSteps.partitionsOf(
                                call, wanted.keySet().stream().map(KafkaPartition::topic)))
                .thenCompose(known ->
                        DescribeLogDirsHandler.directory(call)
                                .thenApply(own ->
                                        Maps.transformEntries(
                                                wanted,
                                                (partition, path) ->
                                                        outcome(
                                                                path.equals(own.logDir()),
                                                                known.containsKey(partition)))))
                .exceptionally(thrown ->
                        Maps.transformValues(wanted, path -> KafkaAdminOutcome.ofFailure(thrown)))
                .thenApply(AlterLogDirsHandler::response);
    }

    private static KafkaAdminOutcome outcome(boolean isOwnDirectory, boolean exists) {
        if (!isOwnDirectory) {
            return new KafkaAdminOutcome(
                    Errors.LOG_DIR_NOT_FOUND, "a broker has only one directory");
        }
        return exists ? KafkaAdminOutcome.DONE : KafkaReplicaAdminSteps.UNKNOWN;
    }

    private static AlterReplicaLogDirsResponseData response(
            Map<KafkaPartition, KafkaAdminOutcome> outcomes) {
        AlterReplicaLogDirsResponseData response = new AlterReplicaLogDirsResponseData();
        KafkaReplicaAdminSteps.byTopic(
                        outcomes,
                        (number, each) ->
                                new AlterReplicaLogDirPartitionResult()
                                        .setPartitionIndex(number)
                                        .setErrorCode(each.code()))
                .forEach((topic, results) ->
                        response.results()
                                .add(
                                        new AlterReplicaLogDirTopicResult()
                                                .setTopicName(topic)
                                                .setPartitions(results)));
        return response;
    }
}
