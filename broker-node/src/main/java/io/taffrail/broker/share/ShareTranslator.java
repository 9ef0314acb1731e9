// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.share;

import io.taffrail.broker.group.PartitionId;
import io.taffrail.broker.group.Share;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.TopicId;

/** Conversions between shares and their messages. */
public final class ShareTranslator {

    private ShareTranslator() {}

    public static Share toModel(io.taffrail.api.internal.v1.Share share) {
        return new Share(
                share.getNumber(),
                new PartitionId(TopicId.parse(share.getTopicId()), share.getPartition()),
                new ConfirmedShare(
                        share.getRecordCount(), share.getLastOffset(), share.getLeaderEpoch()));
    }

    public static io.taffrail.api.internal.v1.Share toProto(Share share) {
        return io.taffrail.api.internal.v1.Share.newBuilder()
                .setNumber(share.number())
                .setTopicId(share.partition().topicId().toString())
                .setPartition(share.partition().partition())
                .setRecordCount(share.records().recordCount())
                .setLastOffset(share.records().lastOffset())
                .setLeaderEpoch(share.records().leaderEpoch())
                .build();
    }
}
