// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Optional;

/**
 * Holds the options with which a client opened a transactional producer (writer).
 *
 * @param name name that only one writer of the group holds, or empty (T2)
 * @param replaces id of the writer that its process had before, or 0
 * @param memberId member whose removal closes the writer, or empty
 * @param timeoutMs time for which a partition may see one of its transactions open (T8)
 * @param principal proven name of the client, if it is known
 * @param instanceId number that its process sends in each call, or 0
 */
public record WriterOptions(
        String groupId,
        String name,
        long replaces,
        String memberId,
        int timeoutMs,
        Optional<String> principal,
        long instanceId) {

    WriterOptions withoutName() {
        return new WriterOptions(groupId, "", replaces, memberId, timeoutMs, principal, instanceId);
    }
}
