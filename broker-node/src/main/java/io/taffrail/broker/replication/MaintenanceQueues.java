// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import java.util.List;
import java.util.stream.Stream;

/**
 * Holds one {@link MaintenanceQueue} of a broker's replicas for each kind of maintenance, such as
 * retention, checkpoints and compaction. Thread-safe.
 */
final class MaintenanceQueues {
    final MaintenanceQueue<LocalReplica> slowIo = new MaintenanceQueue<>();
    final MaintenanceQueue<LocalReplica> notes = new MaintenanceQueue<>();
    final MaintenanceQueue<LocalReplica> checkpoints = new MaintenanceQueue<>();
    final MaintenanceQueue<LocalReplica> retention = new MaintenanceQueue<>();
    final MaintenanceQueue<LocalReplica> compaction = new MaintenanceQueue<>();
    final MaintenanceQueue<LocalReplica> repairs = new MaintenanceQueue<>();
    final MaintenanceQueue<LocalReplica> sizes = new MaintenanceQueue<>();

    /** Membership of one replica in all queues. */
    record Member(
            List<MaintenanceQueue<LocalReplica>.Member> afterUse,
            List<MaintenanceQueue<LocalReplica>.Member> afterChange) {
        void used() {
            wake(afterUse);
        }

        void changed() {
            wake(afterUse);
            wake(afterChange);
        }

        private static void wake(List<MaintenanceQueue<LocalReplica>.Member> members) {
            for (int i = 0; i < members.size(); i++) { // no iterator, because each append runs this
                members.get(i).wake();
            }
        }

        void leave() {
            afterUse.forEach(member -> member.leave());
            afterChange.forEach(member -> member.leave());
        }
    }

    Member join(LocalReplica replica) {
        return new Member(
                Stream.of(slowIo, notes).map(queue -> queue.join(replica)).toList(),
                Stream.of(checkpoints, retention, compaction, repairs, sizes)
                        .map(queue -> queue.join(replica))
                        .toList());
    }
}
