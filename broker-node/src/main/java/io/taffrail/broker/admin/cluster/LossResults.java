// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.grpc.Deadline;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.DescribeStorageRequest;
import io.taffrail.api.internal.v1.DescribeStorageResponse;
import io.taffrail.api.internal.v1.LogDamage;
import io.taffrail.api.internal.v1.PartitionOutcome;
import io.taffrail.api.v1.AcceptLossResult;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.health.PartitionLoss;
import io.taffrail.broker.admin.health.StorageReports;
import io.taffrail.broker.admin.requests.PartitionOutcomes;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Builds the results of one AcceptLoss call, which tell the operator which offsets each partition
 * may have lost. It asks the partitions' leaders for the offsets, and waits until the deadline for
 * leaders that are still removing damaged records. Thread-safe.
 */
record LossResults(
        ClusterView view,
        StorageReports storage,
        ScheduledExecutorService timer,
        boolean validateOnly,
        Deadline deadline) {
    private static final Duration ASK_AGAIN = Duration.ofMillis(100);

    /** Result that needs the leader's answer. One thread changes it at a time. */
    private record Pending(AcceptLossResult.Builder result, PartitionEntry after) {}

    CompletableFuture<List<AcceptLossResult>> of(
            List<PartitionLoss> losses, List<PartitionOutcome> outcomes) {
        List<AcceptLossResult.Builder> results = new ArrayList<>();
        Map<Integer, List<Pending>> byLeader = new TreeMap<>();
        for (int i = 0; i < outcomes.size(); i++) {
            PartitionLoss loss = losses.get(i);
            AcceptLossResult.Builder result =
                    AcceptLossResult.newBuilder().setPartition(loss.ref()).setCause(loss.cause());
            results.add(result);
            loss.fromOffset().ifPresent(from -> result.addRangesBuilder().setFromOffset(from));
            if (outcomes.get(i).hasError()) {
                result.setError(outcomes.get(i).getError());
                continue;
            }
            PartitionEntry after = PartitionOutcomes.state(outcomes.get(i)).orElseThrow();
            after.leader().ifPresent(result::setLeaderId);
            if (loss.blocksRepair() && result.hasLeaderId() && !loss.entry().hasLostAllLogs()) {
                byLeader.computeIfAbsent(result.getLeaderId(), any -> new ArrayList<>())
                        .add(new Pending(result, after));
            }
        }
        return CompletableFuture.allOf(
                        byLeader.entrySet().stream()
                                .map(each -> ask(each.getKey(), each.getValue()))
                                .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> results.stream().map(LossResults::withoutRepetition).toList());
    }

    /**
     * Drops the start of a loss from the metadata if the leader has named a range that begins
     * there.
     */
    private static AcceptLossResult withoutRepetition(AcceptLossResult.Builder result) {
        if (result.getRangesCount() > 1
                && !result.getRanges(0).hasEndOffset()
                && result.getRangesList().stream()
                        .skip(1)
                        .anyMatch(range ->
                                range.getFromOffset() == result.getRanges(0).getFromOffset())) {
            result.removeRanges(0);
        }
        return result.build();
    }

    private CompletableFuture<Void> ask(int leader, List<Pending> pending) {
        DescribeStorageRequest.Builder request = DescribeStorageRequest.newBuilder();
        pending.forEach(each -> request.addPartitions(each.result().getPartition()));
        return view.image()
                .broker(leader)
                .map(broker -> storage.ask(broker, request.build()))
                .orElse(CompletableFuture.completedFuture(Optional.empty()))
                .thenCompose(answer -> answered(leader, pending, answer));
    }

    private CompletableFuture<Void> answered(
            int leader, List<Pending> pending, Optional<DescribeStorageResponse> answer) {
        List<Pending> left = new ArrayList<>();
        for (int i = 0; i < pending.size(); i++) {
            LogDamage log =
                    answer.isPresent() ? answer.get().getLogs(i) : LogDamage.getDefaultInstance();
            if (!complete(pending.get(i), log)) {
                left.add(pending.get(i));
            }
        }
        if (left.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return new TimeLimit(timer, ASK_AGAIN).whenOver().thenCompose(none -> ask(leader, left));
    }

    /** Fills in the result. Returns false if the leader must be asked again. */
    private boolean complete(Pending pending, LogDamage log) {
        AcceptLossResult.Builder result = pending.result();
        if (!pending.after().isInSalvageEpoch()) {
            if (log.hasRecoveredEndOffset()) {
                result.addRangesBuilder().setFromOffset(log.getRecoveredEndOffset());
            }
        } else if (validateOnly) {
            result.addAllRanges(log.getDamagedList());
        } else if (log.getSalvageEpoch() >= pending.after().salvageEpoch()) {
            result.addAllRanges(log.getRemovedList());
            if (!log.getFailure().isEmpty()) {
                fail(
                        result,
                        LogError.CORRUPT_LOG,
                        "could not remove the damage: " + log.getFailure());
            }
        } else if (deadline.isExpired()) {
            result.addAllRanges(log.getDamagedList());
            fail(
                    result,
                    LogError.LEADER_UNKNOWN,
                    "has not finished verifying the log. It continues, and will log the lost offsets");
        } else {
            return false;
        }
        return true;
    }

    private static void fail(AcceptLossResult.Builder result, LogError error, String what) {
        result.setError(
                StatusTranslator.toStatus(
                        LogFailure.of(error, "broker " + result.getLeaderId() + " " + what)));
    }
}
