// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.parts;

import io.taffrail.api.internal.v1.ShareEnd;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.ReportedTransactionPart;
import io.taffrail.model.TopicId;
import java.util.OptionalLong;

/**
 * Converts the descriptions of a transaction's records in one partition to and from their protobuf
 * messages, which call them a share.
 */
public final class TransactionPartTranslator {

    private TransactionPartTranslator() {}

    public static TransactionPart toModel(io.taffrail.api.internal.v1.Share share) {
        return new TransactionPart(
                share.getNumber(),
                new PartitionId(TopicId.parse(share.getTopicId()), share.getPartition()),
                new ConfirmedShare(
                        share.getRecordCount(), share.getLastOffset(), share.getLeaderEpoch()));
    }

    public static io.taffrail.api.internal.v1.Share toProto(TransactionPart share) {
        return io.taffrail.api.internal.v1.Share.newBuilder()
                .setNumber(share.number())
                .setTopicId(share.partition().topicId().toString())
                .setPartition(share.partition().partition())
                .setRecordCount(share.records().recordCount())
                .setLastOffset(share.records().lastOffset())
                .setLeaderEpoch(share.records().leaderEpoch())
                .build();
    }

    public static ReportedTransactionPart toModel(ShareEnd end) {
        return new ReportedTransactionPart(
                end.getLeaderEpoch(),
                end.hasFirst() ? OptionalLong.of(end.getFirst()) : OptionalLong.empty());
    }

    public static ShareEnd toProto(ReportedTransactionPart share) {
        ShareEnd.Builder end = ShareEnd.newBuilder().setLeaderEpoch(share.leaderEpoch());
        share.first().ifPresent(end::setFirst);
        return end.build();
    }

    /** Returns the share that only names a partition. */
    public static io.taffrail.api.internal.v1.Share toProto(PartitionId partition) {
        return toProto(new TransactionPart(0, partition, ConfirmedShare.NONE));
    }
}
