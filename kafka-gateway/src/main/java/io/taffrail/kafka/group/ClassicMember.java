// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import com.google.protobuf.ByteString;
import java.util.function.Consumer;

/**
 * Holds the state of one member of a {@link ClassicGroup}: its session, its assignment, and its
 * JoinGroup or SyncGroup request that waits for the other members.
 */
final class ClassicMember {
    final KafkaMemberIdentity identity;
    ClassicJoinRequest terms;
    ByteString assignment = ByteString.EMPTY;

    /** True once the member has asked for its assignment in this generation. */
    boolean synced;

    private long sessionEndMs;
    private Consumer<JoinAnswer> joining; // null unless a request waits
    private Consumer<SyncAnswer> syncing; // null unless a request waits

    ClassicMember(KafkaMemberIdentity identity, ClassicJoinRequest terms) {
        this.identity = identity;
        this.terms = terms;
    }

    String id() {
        return identity.memberId();
    }

    void renewSession(long nowMs) {
        sessionEndMs = nowMs + terms.sessionTimeoutMs();
    }

    /**
     * Returns whether the session has ended. A member cannot send heartbeats while its request
     * waits.
     */
    boolean isExpired(long nowMs) {
        return joining == null && syncing == null && nowMs >= sessionEndMs;
    }

    /**
     * Returns whether it was silent for a third of its session, the longest interval that Kafka
     * recommends.
     */
    boolean hasMissedAHeartbeat(long nowMs) {
        return isExpired(nowMs + terms.sessionTimeoutMs() * 2L / 3);
    }

    boolean isJoining() {
        return joining != null;
    }

    void awaitJoin(Consumer<JoinAnswer> reply) {
        refuseRequests(KafkaGroupError.REBALANCE_IN_PROGRESS);
        joining = reply;
    }

    void awaitSync(Consumer<SyncAnswer> reply) {
        refuseRequests(KafkaGroupError.REBALANCE_IN_PROGRESS);
        syncing = reply;
        synced = true;
    }

    void answerJoin(long nowMs, JoinAnswer answer) {
        if (joining != null) {
            renewSession(nowMs);
            joining.accept(answer);
            joining = null;
        }
    }

    void answerSync(long nowMs, SyncAnswer answer) {
        if (syncing != null) {
            renewSession(nowMs);
            syncing.accept(answer);
            syncing = null;
        }
    }

    void refuseRequests(KafkaGroupError verdict) {
        if (joining != null) {
            joining.accept(JoinAnswer.refusal(verdict, id()));
        }
        if (syncing != null) {
            syncing.accept(SyncAnswer.refusal(verdict));
        }
        joining = null;
        syncing = null;
    }

    ClassicMemberView view(String protocol) {
        return new ClassicMemberView(
                identity, terms, terms.metadata(protocol).orElse(ByteString.EMPTY), assignment);
    }
}
