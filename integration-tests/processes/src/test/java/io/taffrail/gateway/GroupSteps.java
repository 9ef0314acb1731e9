// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static io.taffrail.gateway.Requests.commit;
import static io.taffrail.gateway.Requests.committed;
import static io.taffrail.gateway.Requests.deleteOffset;
import static io.taffrail.gateway.Requests.error;
import static io.taffrail.gateway.Requests.join;
import static io.taffrail.gateway.Requests.offset;
import static io.taffrail.gateway.Requests.sync;
import static io.taffrail.gateway.Requests.topic;
import static io.taffrail.gateway.Wire.fields;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.gateway.Requests.Member;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Random requests about groups, of which some are wrong. One member stays over many steps. */
final class GroupSteps {
    private final Twins twins;
    private final TopicSteps topics;
    private final Random random;
    private List<Member> members = List.of(); // one for each side
    private int groups;

    GroupSteps(Twins twins, TopicSteps topics, Random random) {
        this.twins = twins;
        this.topics = topics;
        this.random = random;
    }

    /** Waits until both sides have a coordinator. */
    void awaitCoordinators() throws Exception {
        for (int side : Twins.SIDES) {
            Deadline.await(
                    "the coordinator answers",
                    () ->
                            error(
                                                    twins.wire(side)
                                                            .call(
                                                                    ApiKeys.FIND_COORDINATOR,
                                                                    0,
                                                                    fields("key", "any")))
                                            == Errors.NONE
                                    && error(
                                                    twins.wire(side)
                                                            .call(
                                                                    ApiKeys.OFFSET_FETCH,
                                                                    5,
                                                                    committed("any", "a", 0)))
                                            == Errors.NONE);
        }
    }

    void joinNewGroup() throws IOException {
        int version = twins.version(ApiKeys.JOIN_GROUP);
        members =
                Collections.nCopies(
                        2,
                        new Member(
                                "group-" + ++groups,
                                "",
                                version >= 5 && random.nextBoolean() ? "static" : null,
                                -1));
        if (error(joinAgain(version)) == Errors.MEMBER_ID_REQUIRED) {
            joinAgain(version);
        }
        send(ApiKeys.SYNC_GROUP, Requests::sync);
        send(
                ApiKeys.OFFSET_COMMIT,
                member -> commit(member, "settings", 0, 0, -1, "keeps the group"));
    }

    private JsonNode joinAgain(int version) throws IOException {
        List<JsonNode> joined =
                twins.ask(ApiKeys.JOIN_GROUP, version, side -> join(members.get(side), "a"));
        members =
                Twins.SIDES.stream()
                        .map(side -> members.get(side).after(joined.get(side)))
                        .toList();
        return joined.get(0);
    }

    private void send(ApiKeys key, Function<Member, Map<String, Object>> request)
            throws IOException {
        twins.ask(key, twins.version(key), side -> request.apply(members.get(side)));
    }

    void heartbeat() throws IOException {
        send(ApiKeys.HEARTBEAT, Member::sends);
    }

    private UnaryOperator<Member> anySender() {
        return switch (random.nextInt(9)) {
            case 0 -> own -> new Member(own.group(), "stranger", own.instance(), own.generation());
            case 1 ->
                    own -> new Member(own.group(), own.id(), own.instance(), own.generation() + 1);
            case 2 -> own -> Member.outside(own.group());
            case 3 -> own -> new Member("missing", own.id(), own.instance(), own.generation());
            default -> own -> own;
        };
    }

    void step() throws Exception {
        String group =
                topics.any(
                        List.of(
                                "group-" + groups,
                                "group-" + groups,
                                "group-" + random.nextInt(groups)));
        String topic = topics.anyTopic();
        int partition = topics.anyPartition();
        UnaryOperator<Member> sender = anySender();
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> commitAndFetch(sender, topic, partition);
            case 3 -> commitAndFetch(own -> Member.outside(group), "settings", 0);
            case 4 ->
                    twins.ask(
                            ApiKeys.OFFSET_FETCH,
                            fields("group_id", group, "groups", fields("group_id", group)));
            case 5 -> twins.ask(ApiKeys.OFFSET_DELETE, deleteOffset(group, topic, partition));
            case 6 -> send(ApiKeys.HEARTBEAT, member -> sender.apply(member).sends());
            case 7 -> send(ApiKeys.SYNC_GROUP, member -> sync(sender.apply(member)));
            case 8 ->
                    twins.ask(
                            ApiKeys.FIND_COORDINATOR,
                            fields("key", group, "coordinator_keys", group));
            case 9, 10 -> twins.ask(ApiKeys.DESCRIBE_GROUPS, fields("groups", group));
            case 11 -> twins.ask(ApiKeys.LIST_GROUPS, fields());
            case 12 -> twins.ask(ApiKeys.DELETE_GROUPS, fields("groups_names", group));
            case 13 ->
                    twins.ask(
                            topics.any(
                                    List.of(
                                            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                                            ApiKeys.SHARE_GROUP_HEARTBEAT)),
                            fields());
            case 14 -> receiveGuest();
            default -> {
                send(ApiKeys.LEAVE_GROUP, GroupSteps::leave);
                heartbeat();
                joinNewGroup();
            }
        }
    }

    private static Map<String, Object> leave(Member member) {
        return member.sends("members", member.sends());
    }

    private void commitAndFetch(UnaryOperator<Member> sender, String topic, int partition)
            throws IOException {
        long offset = topics.anyOffset(topic, partition);
        int epoch = topics.any(List.of(-1, -1, 0, 9));
        String metadata =
                "m".repeat(topic.equals("settings") ? 0 : topics.any(List.of(0, 1, 2, 5_000)));
        send(
                ApiKeys.OFFSET_COMMIT,
                member -> commit(sender.apply(member), topic, partition, offset, epoch, metadata));
        send(
                ApiKeys.OFFSET_FETCH,
                member -> committed(sender.apply(member).group(), topic, partition));
    }

    /** Lets a second member join and leave, which takes two rebalances. */
    private void receiveGuest() throws Exception {
        Member guest = Member.outside(members.get(0).group());
        try (Wire kafka = twins.another(0);
                Wire own = twins.another(1)) {
            for (int side : Twins.SIDES) {
                List.of(kafka, own).get(side).send(ApiKeys.JOIN_GROUP, 3, join(guest, "b"));
                Deadline.await(
                        "the rebalance begins",
                        () ->
                                error(
                                                twins.wire(side)
                                                        .call(
                                                                ApiKeys.HEARTBEAT,
                                                                4,
                                                                members.get(side).sends()))
                                        == Errors.REBALANCE_IN_PROGRESS);
            }
            commitAndFetch(anySender(), "a", 0);
            send(ApiKeys.SYNC_GROUP, Requests::sync);
            joinAgain(twins.version(ApiKeys.JOIN_GROUP));
            List<JsonNode> joined =
                    List.of(
                            kafka.receive(ApiKeys.JOIN_GROUP, 3),
                            own.receive(ApiKeys.JOIN_GROUP, 3));
            twins.compare(ApiKeys.JOIN_GROUP, 3, guest, joined);
            heartbeat();
            commitAndFetch(anySender(), "a", 0);
            twins.ask(ApiKeys.DESCRIBE_GROUPS, fields("groups", guest.group()));
            twins.ask(
                    ApiKeys.LEAVE_GROUP,
                    twins.version(ApiKeys.LEAVE_GROUP),
                    side -> leave(guest.after(joined.get(side))));
            joinAgain(twins.version(ApiKeys.JOIN_GROUP));
            send(ApiKeys.SYNC_GROUP, Requests::sync);
        }
    }
}
