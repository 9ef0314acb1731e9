// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.Message;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.LeaseGroupRequest;
import io.taffrail.api.v1.TransactRequest;
import java.util.List;
import java.util.Optional;

/**
 * Picks what the audit log records of a consumer group's frequent requests: taking or returning a
 * lease, and offset commits from outside the group. Ordinary commits and lease renewals are left
 * out. {@link MethodTable} uses these pure functions.
 */
final class AuditedChanges {
    private AuditedChanges() {}

    /** Returns a request that takes or returns a lease, without its members. */
    static Optional<Message> unlessRenewal(LeaseGroupRequest request) {
        return request.getLease() == 0 || request.getRelease()
                ? Optional.of(request.toBuilder().clearMembers().clearHandover().build())
                : Optional.empty();
    }

    /**
     * Returns the positions without a grant or a lease, which move a group as a reset does. Their
     * metadata belongs to the application.
     */
    static Optional<Message> fromOutside(CommitRequest commit) {
        List<GroupPosition> outside =
                commit.getPositionsList().stream()
                        .filter(position -> position.getGrant() == 0)
                        .map(position -> position.toBuilder().clearMetadata().build())
                        .toList();
        return outside.isEmpty() || commit.getLease() != 0
                ? Optional.empty()
                : Optional.of(commit.toBuilder().clearPositions().addAllPositions(outside).build());
    }

    static CommitRequest asCommit(TransactRequest request) {
        return CommitRequest.newBuilder()
                .setGroupId(request.getWriter().getGroupId())
                .addAllPositions(request.getPositionsList())
                .build();
    }
}
