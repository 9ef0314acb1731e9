// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClassicGroupTest {
    private static final int SESSION_MS = 10_000;
    private static final int REBALANCE_MS = 4_000;
    private static final ByteString SHARE = ByteString.copyFromUtf8("share");

    private final ClassicGroup group = new ClassicGroup();
    private final Map<String, JoinAnswer> joined = new HashMap<>();
    private final Map<String, SyncAnswer> synced = new HashMap<>();
    private long nowMs = -1_000_000; // a monotonic clock may be negative

    private static ClassicJoinRequest terms(boolean isNew, String... protocols) {
        return new ClassicJoinRequest(
                "client",
                "host:1",
                SESSION_MS,
                REBALANCE_MS,
                "consumer",
                Stream.of(protocols)
                        .map(name -> new ClassicJoinRequest.Protocol(name, ByteString.EMPTY))
                        .toList(),
                isNew,
                isNew);
    }

    private static KafkaMemberIdentity member(String id) {
        return new KafkaMemberIdentity(id, Optional.empty(), "alice");
    }

    private static KafkaMemberIdentity instance(String id, String name) {
        return new KafkaMemberIdentity(id, Optional.of(name), "alice");
    }

    private void join(String id, KafkaMemberIdentity sender, ClassicJoinRequest terms) {
        joined.remove(id);
        group.join(nowMs, sender, terms, id, answer -> joined.put(id, answer));
    }

    private void joinNew(String id) {
        join(id, member(""), terms(false, "range"));
    }

    private void rejoin(String id) {
        join(id, member(id), terms(false, "range"));
    }

    private void sync(String id) {
        sync(id, new ChosenProtocol(Optional.empty(), Optional.empty()));
    }

    private void sync(String id, ChosenProtocol protocol) {
        group.sync(
                nowMs,
                member(id),
                joined.get(id).generation(),
                protocol,
                Map.of("b", SHARE),
                answer -> synced.put(id, answer));
    }

    private void pass(long ms) {
        nowMs += ms;
        group.tick(nowMs);
    }

    private void stableWithTwo() {
        joinNew("a");
        join("b", instance("", "pod"), terms(false, "range"));
        pass(ClassicGroup.FIRST_DELAY_MS);
        sync("a");
        sync("b");
    }

    private List<String> ids() {
        return group.view().members().stream().map(member -> member.identity().memberId()).toList();
    }

    @Test
    void membersWaitForEachOtherAndThenForTheLeader() {
        joinNew("a");
        joinNew("b");
        assertThat(joined).isEmpty();
        pass(ClassicGroup.FIRST_DELAY_MS);
        assertThat(joined.get("a").members()).hasSize(2);
        assertThat(joined.get("b").members()).isEmpty();
        sync("b");
        assertThat(synced).isEmpty();
        assertThat(group.mayCommit(nowMs, member("b"), 1, Map.of()))
                .isEqualTo(KafkaGroupError.REBALANCE_IN_PROGRESS);
        sync("a");
        assertThat(synced.get("b").assignment()).isEqualTo(SHARE);
    }

    @Test
    void aMemberCommitsDuringARebalanceButNotAfterIt() {
        stableWithTwo();
        joinNew("c");
        assertThat(group.heartbeat(nowMs, member("a"), 1))
                .isEqualTo(KafkaGroupError.REBALANCE_IN_PROGRESS);
        assertThat(group.mayCommit(nowMs, member("a"), 1, Map.of()))
                .isEqualTo(KafkaGroupError.NONE);
        rejoin("a");
        rejoin("b");
        sync("a");
        assertThat(group.mayCommit(nowMs, member("a"), 1, Map.of()))
                .isEqualTo(KafkaGroupError.ILLEGAL_GENERATION);
        assertThat(group.mayCommit(nowMs, member(""), -1, Map.of()))
                .isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aRebalanceDropsAnAbsentMemberUnlessItIsStatic() {
        stableWithTwo();
        joinNew("c");
        pass(REBALANCE_MS);
        assertThat(ids()).containsExactly("b", "c");
        assertThat(joined.get("c").leaderId()).isEqualTo("c");
    }

    @Test
    void aLeaderThatNeverAssignsIsRemoved() {
        joinNew("a");
        joinNew("b");
        pass(ClassicGroup.FIRST_DELAY_MS);
        sync("b");
        pass(REBALANCE_MS);
        assertThat(ids()).containsExactly("b");
        assertThat(synced.get("b").verdict()).isEqualTo(KafkaGroupError.REBALANCE_IN_PROGRESS);
    }

    @Test
    void aSilentMemberIsRemovedAfterItsSession() {
        stableWithTwo();
        pass(SESSION_MS - 1);
        assertThat(group.heartbeat(nowMs, member("a"), 1)).isEqualTo(KafkaGroupError.NONE);
        pass(1);
        assertThat(ids()).containsExactly("a");
        pass(SESSION_MS);
        assertThat(group.isUnused()).isTrue();
    }

    @Test
    void aStaticMemberIsReplacedWithoutARebalance() {
        stableWithTwo();
        join("b2", instance("", "pod"), terms(true, "range"));
        sync("b2");
        assertThat(synced.get("b2").assignment()).isEqualTo(SHARE);
        assertThat(group.heartbeat(nowMs, member("a"), 1)).isEqualTo(KafkaGroupError.NONE);
        assertThat(group.mayCommit(nowMs, instance("b", "pod"), 1, Map.of()))
                .isEqualTo(KafkaGroupError.FENCED_INSTANCE_ID);
    }

    @Test
    void aFollowerThatRepeatsItsJoinCausesNoRebalance() {
        stableWithTwo();
        rejoin("b");
        assertThat(group.state()).isEqualTo(ClassicGroup.State.STABLE);
        rejoin("a");
        assertThat(group.state()).isEqualTo(ClassicGroup.State.PREPARING_REBALANCE);
    }

    @Test
    void anotherPrincipalCannotActAsAMember() {
        stableWithTwo();
        KafkaMemberIdentity stranger = new KafkaMemberIdentity("a", Optional.empty(), "mallory");
        assertThat(group.mayCommit(nowMs, stranger, 1, Map.of()))
                .isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
        assertThat(group.leave(nowMs, stranger)).isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
        join(
                "m",
                new KafkaMemberIdentity("", Optional.of("pod"), "mallory"),
                terms(false, "range"));
        assertThat(joined.get("m").verdict())
                .isEqualTo(KafkaGroupError.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(ids()).containsExactly("a", "b");
    }

    @Test
    void aStaticMemberRestartsAsAnotherUser() {
        stableWithTwo();
        pass(SESSION_MS / 2);
        join(
                "c",
                new KafkaMemberIdentity("", Optional.of("pod"), "successor"),
                terms(false, "range"));
        assertThat(joined.get("c").verdict()).isEqualTo(KafkaGroupError.NONE);
        assertThat(ids()).containsExactly("a", "c");
    }

    @Test
    void theGroupUsesTheCommonProtocolThatMostPrefer() {
        join("a", member(""), terms(false, "own", "range", "sticky"));
        join("b", member(""), terms(false, "sticky", "range"));
        join("c", member(""), terms(false, "sticky", "range"));
        join("d", member(""), terms(false, "own"));
        pass(ClassicGroup.FIRST_DELAY_MS);
        assertThat(joined.get("a").protocol()).isEqualTo("sticky");
        assertThat(joined.get("d").verdict())
                .isEqualTo(KafkaGroupError.INCONSISTENT_GROUP_PROTOCOL);
    }

    @Test
    void offeredIdsAreLimitedAndExpire() {
        IntStream.rangeClosed(0, ClassicGroup.MAX_MEMBERS)
                .forEach(i -> join("m" + i, member(""), terms(true, "range")));
        assertThat(joined.get("m0").verdict()).isEqualTo(KafkaGroupError.MEMBER_ID_REQUIRED);
        assertThat(joined.get("m" + ClassicGroup.MAX_MEMBERS).verdict())
                .isEqualTo(KafkaGroupError.GROUP_MAX_SIZE_REACHED);
        pass(SESSION_MS);
        assertThat(group.isUnused()).isTrue();
    }

    @Test
    void aMemberThatNamesAnotherProtocolGetsNoAssignment() {
        stableWithTwo();
        sync("a", new ChosenProtocol(Optional.of("connect"), Optional.of("range")));
        sync("b", new ChosenProtocol(Optional.of("consumer"), Optional.of("sticky")));
        assertThat(synced.values())
                .extracting(SyncAnswer::verdict)
                .containsOnly(KafkaGroupError.INCONSISTENT_GROUP_PROTOCOL);

        sync("b", new ChosenProtocol(Optional.of("consumer"), Optional.of("range")));
        assertThat(synced.get("b").assignment()).isEqualTo(SHARE);
    }

    @Test
    void aKnownMemberIdWithAnUnknownInstanceIdIsRefused() {
        stableWithTwo();

        assertThat(group.mayCommit(nowMs, instance("b", "other"), 1, Map.of()))
                .isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
        assertThat(group.leave(nowMs, instance("a", "other")))
                .isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aNewGroupWaitsWhileMembersArriveButOnlyForTheRebalanceTimeout() {
        for (int i = 0; i < 10; i++) {
            joinNew("m" + i);
            assertThat(joined).isEmpty();
            pass(REBALANCE_MS / 10);
        }

        assertThat(joined.get("m0").members()).hasSize(10);
    }
}
