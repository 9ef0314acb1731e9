// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.DiskSpace;
import io.taffrail.api.internal.v1.TopicSizes;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.model.TopicId;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Translates the measured sizes of partitions and disks to and from their protobuf messages. */
public final class MeasuredSizesTranslator {
    private static final long UNKNOWN = -1;

    private MeasuredSizesTranslator() {}

    public static MeasuredSizes toModel(List<TopicSizes> topics, List<DiskSpace> spaces) {
        Map<TopicId, Map<Integer, Long>> partitions = new LinkedHashMap<>();
        for (TopicSizes topic : topics) {
            partitions.put(
                    TopicIdTranslator.toModel(topic.getTopicId()),
                    IntStream.range(0, topic.getLogBytesCount())
                            .filter(partition -> topic.getLogBytes(partition) >= 0)
                            .boxed()
                            .collect(Collectors.toMap(partition -> partition, topic::getLogBytes)));
        }
        Map<Integer, MeasuredSizes.Disk> disks = new TreeMap<>();
        for (DiskSpace disk : spaces) {
            disks.put(
                    disk.getBrokerId(),
                    new MeasuredSizes.Disk(
                            disk.getTotalBytes(), disk.getUsableBytes(), disk.getIncomingBytes()));
        }
        return new MeasuredSizes(partitions, disks);
    }

    static List<TopicSizes> topics(MeasuredSizes sizes) {
        return sizes.partitions().entrySet().stream()
                .map(each -> topic(each.getKey(), each.getValue()))
                .toList();
    }

    private static TopicSizes topic(TopicId topicId, Map<Integer, Long> bytes) {
        TopicSizes.Builder topic =
                TopicSizes.newBuilder().setTopicId(TopicIdTranslator.toProto(topicId));
        int last = bytes.isEmpty() ? -1 : Collections.max(bytes.keySet());
        for (int partition = 0; partition <= last; partition++) {
            topic.addLogBytes(bytes.getOrDefault(partition, UNKNOWN));
        }
        return topic.build();
    }

    static List<DiskSpace> disks(MeasuredSizes sizes) {
        return sizes.disks().entrySet().stream()
                .map(each -> disk(each.getKey(), each.getValue()))
                .toList();
    }

    private static DiskSpace disk(int brokerId, MeasuredSizes.Disk disk) {
        return DiskSpace.newBuilder()
                .setBrokerId(brokerId)
                .setTotalBytes(disk.totalBytes())
                .setUsableBytes(disk.usableBytes())
                .setIncomingBytes(disk.incomingBytes())
                .build();
    }
}
