// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import com.google.protobuf.ByteString;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.DiskSpace;
import io.taffrail.api.internal.v1.MetadataChange;
import io.taffrail.api.internal.v1.PartitionState;
import io.taffrail.api.internal.v1.PointTopic;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that the records of a restore fit on the brokers' disks (B10). It runs before the new
 * cluster takes over the backups, because that makes the restore final. Pure.
 */
final class RestoreDiskSpaceCheck {
    private static final long MB = 1_000_000;

    private RestoreDiskSpaceCheck() {}

    /**
     * Throws the refusal for the client if a broker lacks room. A disk without figures passes.
     *
     * @param created the new topics, in the order of {@code stored}
     * @param previews the controllers' answers to the steps with {@code validate_only}. They place
     *     the replicas, and leave out the topics that an earlier call has created
     */
    static void require(
            List<BackupTopic> stored,
            List<PointTopic> created,
            List<AdministerResponse> previews,
            List<DiskSpace> disks) {
        Map<Integer, Long> needed = bytesByBroker(stored, created, previews);
        for (DiskSpace disk : disks) {
            long bytes = needed.getOrDefault(disk.getBrokerId(), 0L);
            long roomBytes = Math.max(0, disk.getUsableBytes() - disk.getIncomingBytes());
            if (bytes > roomBytes) {
                throw ObjectStoreCheck.refusal(
                        "broker %d must fetch %d MB, but its disk has only %d MB free above disk.reserve.bytes. Enlarge the disk, or add brokers"
                                .formatted(
                                        disk.getBrokerId(), (bytes + MB - 1) / MB, roomBytes / MB));
            }
        }
    }

    private static Map<Integer, Long> bytesByBroker(
            List<BackupTopic> stored, List<PointTopic> created, List<AdministerResponse> previews) {
        Map<ByteString, Integer> indexes = new HashMap<>();
        for (int i = 0; i < created.size(); i++) {
            indexes.put(created.get(i).getTopicId(), i);
        }
        List<PartitionState> placed =
                previews.stream()
                        .flatMap(preview -> preview.getChangesList().stream())
                        .filter(MetadataChange::hasPartition)
                        .map(MetadataChange::getPartition)
                        .filter(partition -> indexes.containsKey(partition.getTopicId()))
                        .toList();
        Map<Integer, Long> needed = new HashMap<>();
        for (PartitionState partition : placed) {
            int i = indexes.get(partition.getTopicId());
            int number = partition.getPartition();
            long bytes =
                    RecoveryPointRestorePlan.fetchedBytes(
                            stored.get(i).getPartitions(number),
                            created.get(i).getPartitions(number));
            partition
                    .getReplicasList()
                    .forEach(replica -> needed.merge(replica.getBrokerId(), bytes, Long::sum));
        }
        return needed;
    }
}
