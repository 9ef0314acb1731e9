// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeBrokerRequest;
import io.taffrail.api.v1.PartitionDescription;
import io.taffrail.api.v1.ReplicaDescription;
import io.taffrail.api.v1.ReplicaProgress;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogError;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;

/**
 * DescribeLogDirs: the sizes of the replicas that Metadata places on this broker. Each has the size
 * of its leader's log.
 */
public final class DescribeLogDirsHandler {
    private final KafkaCall call;
    private final boolean wantsAll;
    private final Map<String, Set<Integer>> named = new LinkedHashMap<>();

    private DescribeLogDirsHandler(DescribeLogDirsRequestData request, KafkaCall call) {
        this.call = call;
        this.wantsAll = request.topics() == null;
        if (!wantsAll) {
            request.topics()
                    .forEach(topic -> named.put(topic.topic(), Set.copyOf(topic.partitions())));
        }
    }

    public static CompletableFuture<DescribeLogDirsResponseData> answer(
            DescribeLogDirsRequestData request, KafkaCall call) {
        DescribeLogDirsHandler handler = new DescribeLogDirsHandler(request, call);
        DescribeLogDirsResponseData response = new DescribeLogDirsResponseData();
        return directory(call)
                .thenCompose(directory ->
                        call.topology()
                                .thenCompose(handler::topics)
                                .thenApply(directory::setTopics))
                .thenApply(directory -> response.setResults(List.of(directory)))
                .exceptionally(thrown ->
                        response.setErrorCode(
                                KafkaErrors.ofCluster(GatewayCallFailures.of(thrown)).code()));
    }

    /** Returns the directory of this broker, without its replicas. */
    static CompletableFuture<DescribeLogDirsResult> directory(KafkaCall call) {
        if (!call.peers().areBrokers()) {
            return completedFuture(new DescribeLogDirsResult().setLogDir("/taffrail"));
        }
        return call.caller()
                .call(
                        AdminServiceGrpc.getDescribeBrokerMethod(),
                        DescribeBrokerRequest.newBuilder()
                                .setBrokerId(call.peers().self().id())
                                .build())
                .thenApply(found -> found.getBroker().getDirectories(0))
                .thenApply(own ->
                        new DescribeLogDirsResult()
                                .setLogDir(own.getPath())
                                .setTotalBytes(own.getTotalBytes())
                                .setUsableBytes(own.getFreeBytes()));
    }

    private CompletableFuture<List<DescribeLogDirsTopic>> topics(KafkaBrokerTopology topology) {
        return GatewayTopicQueries.names(call.caller())
                .thenApply(names ->
                        names.stream().filter(name -> wantsAll || named.containsKey(name)).toList())
                .thenCompose(names -> call.each(names, name -> topic(name, topology)))
                .thenApply(topics ->
                        topics.stream().filter(topic -> !topic.partitions().isEmpty()).toList());
    }

    private CompletableFuture<DescribeLogDirsTopic> topic(
            String name, KafkaBrokerTopology topology) {
        return GatewayTopicQueries.progress(call.caller(), name)
                .exceptionallyCompose(thrown ->
                        GatewayCallFailures.of(thrown).error() == LogError.UNKNOWN_TOPIC
                                ? completedFuture(List.of())
                                : failedFuture(thrown))
                .thenApply(partitions -> topic(name, partitions, topology));
    }

    private DescribeLogDirsTopic topic(
            String name, List<PartitionDescription> partitions, KafkaBrokerTopology topology) {
        DescribeLogDirsTopic topic = new DescribeLogDirsTopic().setName(name);
        for (PartitionDescription partition : partitions) {
            int number = partition.getPartition();
            OptionalLong bytes =
                    partition.getReplicasList().stream()
                            .map(ReplicaDescription::getProgress)
                            .filter(ReplicaProgress::hasSizeBytes)
                            .mapToLong(ReplicaProgress::getSizeBytes)
                            .findFirst();
            for (ReplicaDescription replica : partition.getReplicasList()) {
                boolean isHere =
                        call.peers().areBrokers()
                                ? replica.getBrokerId() == topology.self().id()
                                : replica.getBrokerId() == partition.getLeaderId()
                                        && topology.choose(name, number).equals(topology.self());
                if (isHere && bytes.isPresent() && (wantsAll || named.get(name).contains(number))) {
                    topic.partitions()
                            .add(
                                    new DescribeLogDirsPartition()
                                            .setPartitionIndex(number)
                                            .setPartitionSize(bytes.getAsLong())
                                            .setOffsetLag(replica.getProgress().getLagRecords()));
                }
            }
        }
        return topic;
    }
}
