// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import com.google.common.collect.Maps;
import io.taffrail.kafka.cluster.Partition;
import io.taffrail.kafka.protocol.session.Call;
import io.taffrail.kafka.protocol.session.Outcome;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * AlterReplicaLogDirs: accepts the one directory of this broker, which the plans of Kafka's tools
 * name.
 */
public final class AlterLogDirsHandler {
    private AlterLogDirsHandler() {}

    public static CompletableFuture<AlterReplicaLogDirsResponseData> answer(
            AlterReplicaLogDirsRequestData request, Call call) {
        Map<Partition, String> wanted = new LinkedHashMap<>();
        for (var directory : request.dirs()) {
            for (var topic : directory.topics()) {
                topic.partitions()
                        .forEach(number ->
                                wanted.put(new Partition(topic.name(), number), directory.path()));
            }
        }
        return ReplicaChanges.requireAllowed(call)
                .thenCompose(allowed ->
                        ReplicaChanges.partitionsOf(
                                call, wanted.keySet().stream().map(Partition::topic)))
                .thenCompose(known ->
                        DescribeLogDirsHandler.directory(call)
                                .thenApply(own ->
                                        Maps.transformEntries(
                                                wanted,
                                                (partition, path) ->
                                                        outcome(
                                                                path.equals(own.logDir()),
                                                                known.containsKey(partition)))))
                .exceptionally(
                        thrown -> Maps.transformValues(wanted, path -> Outcome.ofFailure(thrown)))
                .thenApply(AlterLogDirsHandler::response);
    }

    private static Outcome outcome(boolean isOwnDirectory, boolean exists) {
        if (!isOwnDirectory) {
            return new Outcome(Errors.LOG_DIR_NOT_FOUND, "a broker has only one directory");
        }
        return exists ? Outcome.DONE : ReplicaChanges.UNKNOWN;
    }

    private static AlterReplicaLogDirsResponseData response(Map<Partition, Outcome> outcomes) {
        AlterReplicaLogDirsResponseData response = new AlterReplicaLogDirsResponseData();
        ReplicaChanges.byTopic(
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
