// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import java.util.List;
import java.util.stream.Stream;

/** Queues of a broker's replicas, one for each kind of maintenance. Thread-safe. */
final class UpkeepQueues {
    final UpkeepQueue<LocalReplica> slowIo = new UpkeepQueue<>();
    final UpkeepQueue<LocalReplica> notes = new UpkeepQueue<>();
    final UpkeepQueue<LocalReplica> checkpoints = new UpkeepQueue<>();
    final UpkeepQueue<LocalReplica> retention = new UpkeepQueue<>();
    final UpkeepQueue<LocalReplica> compaction = new UpkeepQueue<>();
    final UpkeepQueue<LocalReplica> repairs = new UpkeepQueue<>();
    final UpkeepQueue<LocalReplica> sizes = new UpkeepQueue<>();

    /** Membership of one replica in all queues. */
    record Member(
            List<UpkeepQueue<LocalReplica>.Member> afterUse,
            List<UpkeepQueue<LocalReplica>.Member> afterChange) {
        void used() {
            wake(afterUse);
        }

        void changed() {
            wake(afterUse);
            wake(afterChange);
        }

        private static void wake(List<UpkeepQueue<LocalReplica>.Member> members) {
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
