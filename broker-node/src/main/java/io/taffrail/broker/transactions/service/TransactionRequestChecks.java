// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.service;

import io.taffrail.api.v1.AddToTransactionRequest;
import io.taffrail.api.v1.ForcedAbort;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.StagePositionsRequest;
import io.taffrail.api.v1.StagedPartition;
import io.taffrail.api.v1.TopicRecords;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactionShare;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.coordinator.GroupRequestChecks;
import io.taffrail.broker.records.produce.TransactionWrites;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TransactionLimits;
import io.taffrail.model.batch.WriterIds;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks the fields and limits of TransactionService requests, as far as that needs no state. */
final class TransactionRequestChecks {

    private TransactionRequestChecks() {}

    static void check(Writer writer) throws RefusedException {
        GroupRequestChecks.checkGroupId(writer.getGroupId(), "writer.group_id");
        checkId(writer.getProducerId(), "writer.producer_id");
    }

    static void checkId(long writerId, String field) throws RefusedException {
        require(WriterIds.isWriter(writerId), field, "must be an id from OpenWriter");
    }

    static void check(TransactRequest request) throws RefusedException {
        check(request.getWriter());
        require(request.getNumber() >= 0, "number", "must not be negative");
        require(
                request.getRecordsCount() == 0 || request.getSharesCount() == 0,
                "shares",
                "must not be set together with records");
        requireAtMost(TransactionLimits.MAX_POSITIONS, request.getPositionsCount(), "positions");
        requireAtMost(
                TransactionLimits.MAX_POSITION_BYTES,
                request.getPositionsList().stream()
                        .mapToLong(GroupPosition::getSerializedSize)
                        .sum(),
                "bytes of positions");
        GroupRequestChecks.checkMoved(request.getPositionsList());
        checkRecords(request.getRecordsList());
        checkShares(request.getSharesList());
    }

    private static void checkRecords(List<TopicRecords> entries) throws RefusedException {
        for (int i = 0; i < entries.size(); i++) {
            checkPartition(
                    "records[" + i + "]", entries.get(i).getTopic(), entries.get(i).getPartition());
        }
        requireAtMost(
                TransactionLimits.MAX_PARTITIONS,
                entries.stream().map(TopicRecords::getTopic).distinct().count(),
                "partitions");
    }

    private static void checkShares(List<TransactionShare> shares) throws RefusedException {
        requireAtMost(TransactionLimits.MAX_PARTITIONS, shares.size(), "partitions");
        Set<Map.Entry<String, Integer>> seen = new HashSet<>();
        for (TransactionShare share : shares) {
            String path = "shares[" + seen.size() + "]";
            checkPartition(path, share.getTopic(), share.getPartition());
            require(
                    share.getTopicId().isEmpty()
                            || GroupRequestChecks.isTopicId(share.getTopicId()),
                    path + ".topic_id",
                    "must be a topic id, which is a UUID in lower case");
            require(share.getRecordCount() > 0, path + ".record_count", "must be at least 1");
            require(
                    seen.add(Map.entry(share.getTopic(), share.getPartition())),
                    path,
                    "names the partition of an earlier share");
        }
    }

    static void check(AddToTransactionRequest request) throws RefusedException {
        check(request.getWriter());
        requireAtMost(TransactionLimits.MAX_PARTITIONS, request.getPartitionsCount(), "partitions");
        requireAtMost(TransactionLimits.MAX_GROUPS, request.getGroupIdsCount(), "groups");
        for (StagedPartition each : request.getPartitionsList()) {
            checkPartition("partitions", each.getTopic(), each.getPartition());
        }
        for (String groupId : request.getGroupIdsList()) {
            GroupRequestChecks.checkGroupId(groupId, "group_ids");
        }
    }

    static void check(StagePositionsRequest request) throws RefusedException {
        check(request.getWriter());
        require(request.getCommit().getAllowRewind(), "commit.allow_rewind", "must be set");
        requireAtMost(
                TransactionLimits.MAX_POSITIONS,
                request.getCommit().getPositionsCount(),
                "positions of a group");
        GroupRequestChecks.check(request.getCommit());
    }

    static void check(ForcedAbort force) throws RefusedException {
        checkPartition("force", force.getTopic(), force.getPartition());
        require(force.getNumber() >= 0, "force.number", "must not be negative");
    }

    private static void checkPartition(String path, String topic, int partition)
            throws RefusedException {
        TransactionWrites.checkTopic(path + ".topic", topic);
        require(partition >= 0, path + ".partition", "must not be negative");
    }

    private static void requireAtMost(long limit, long found, String what) throws RefusedException {
        if (found > limit) {
            throw new RefusedException(TransactionLimits.exceeded(limit, what));
        }
    }

    private static void require(boolean holds, String field, String message)
            throws RefusedException {
        if (!holds) {
            throw RefusedException.invalidArgument(field, message);
        }
    }
}
