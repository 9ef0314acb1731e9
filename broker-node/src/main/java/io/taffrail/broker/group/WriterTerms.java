// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

/**
 * Terms on which a writer was opened.
 *
 * @param name name that only one writer of the group holds, or empty (T2)
 * @param replaces id of the writer that its process had before, or 0
 * @param memberId member whose removal closes the writer, or empty
 * @param timeoutMs time for which a partition may see one of its transactions open (T8)
 */
public record WriterTerms(
        String groupId, String name, long replaces, String memberId, int timeoutMs) {

    WriterTerms withoutName() {
        return new WriterTerms(groupId, "", replaces, memberId, timeoutMs);
    }
}
