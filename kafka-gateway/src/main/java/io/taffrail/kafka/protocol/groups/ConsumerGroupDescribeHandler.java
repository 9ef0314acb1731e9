// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import com.google.common.base.Strings;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.GatewayGroupQueries;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.ConsumerMemberProfile;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.kafka.protocol.session.AuthorizedOperations;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import io.taffrail.kafka.protocol.session.TopicIds;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;

/**
 * ConsumerGroupDescribe: describes the members and assignments of groups that use Kafka's newer
 * consumer protocol (KIP-848). Clients ask about all other groups with DescribeGroups.
 */
public final class ConsumerGroupDescribeHandler {
    private static final byte CONSUMER = 1;

    private ConsumerGroupDescribeHandler() {}

    public static CompletableFuture<ConsumerGroupDescribeResponseData> answer(
            ConsumerGroupDescribeRequestData request, KafkaCall call) {
        var groups =
                call.each(
                        request.groupIds(),
                        id ->
                                describe(call, id)
                                        .exceptionally(thrown ->
                                                refusal(
                                                        KafkaRefusalLog.ofGroup(
                                                                id, GatewayCallFailures.of(thrown)),
                                                        GatewayCallFailures.of(thrown).message()))
                                        .thenApply(group -> group.setGroupId(id)));
        return AuthorizedOperations.ifAsked(
                        request.includeAuthorizedOperations(),
                        call,
                        groups,
                        (allowed, all) ->
                                all.stream()
                                        .filter(group -> group.errorCode() == 0)
                                        .forEach(group ->
                                                group.setAuthorizedOperations(
                                                        allowed.onGroup(group.groupId()))))
                .thenApply(new ConsumerGroupDescribeResponseData()::setGroups);
    }

    /** Asks the cluster first, which checks the caller's permission. */
    private static CompletableFuture<DescribedGroup> describe(KafkaCall call, String groupId) {
        GatewayCaller caller = call.caller();
        return GatewayGroupQueries.describe(caller, groupId)
                .thenCompose(stored -> call.coordinator().describe(groupId))
                .thenCompose(hosted ->
                        hosted.orElse(null) instanceof ConsumerGroupView group
                                ? KafkaSubscriptionResolver.resolve(caller, topicsOf(group))
                                        .thenApply(allowed -> of(group))
                                : CompletableFuture.completedFuture(
                                        refusal(
                                                Errors.GROUP_ID_NOT_FOUND,
                                                "the group has no members of the newer protocol at this coordinator")));
    }

    /**
     * Returns the names that a pattern may have found, which the caller must be allowed to see too
     * (N5).
     */
    private static KafkaTopicSubscription topicsOf(ConsumerGroupView group) {
        return new KafkaTopicSubscription(
                group.members().stream()
                        .flatMap(member -> member.topics().stream())
                        .map(KafkaTopicSubscription.Topic::name)
                        .distinct()
                        .toList(),
                "");
    }

    private static DescribedGroup refusal(Errors error, String why) {
        return new DescribedGroup().setErrorCode(error.code()).setErrorMessage(why);
    }

    private static DescribedGroup of(ConsumerGroupView group) {
        return new DescribedGroup()
                .setGroupState(KafkaGroupTranslator.consumerState(group.state()))
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.epoch())
                .setAssignorName(group.assignor().name().toLowerCase(Locale.ROOT))
                .setMembers(
                        group.members().stream().map(ConsumerGroupDescribeHandler::of).toList());
    }

    private static ConsumerGroupDescribeResponseData.Member of(ConsumerGroupView.Member member) {
        ConsumerMemberProfile profile = member.profile();
        return new ConsumerGroupDescribeResponseData.Member()
                .setMemberId(member.identity().memberId())
                .setInstanceId(member.identity().instanceId().orElse(null))
                .setRackId(Strings.emptyToNull(profile.rack()))
                .setMemberEpoch(member.epoch())
                .setClientId(profile.clientId())
                .setClientHost(KafkaGroupTranslator.host(profile.address()))
                .setSubscribedTopicNames(profile.subscription().names())
                .setSubscribedTopicRegex(profile.subscription().pattern())
                .setAssignment(assignment(member.assigned()))
                .setTargetAssignment(assignment(member.target()))
                .setMemberType(CONSUMER);
    }

    private static ConsumerGroupDescribeResponseData.Assignment assignment(
            Set<KafkaTopicSubscription.Partition> partitions) {
        return new ConsumerGroupDescribeResponseData.Assignment()
                .setTopicPartitions(
                        KafkaGroupTranslator.byTopic(
                                partitions,
                                (first, numbers) ->
                                        new ConsumerGroupDescribeResponseData.TopicPartitions()
                                                .setTopicId(
                                                        TopicIds.toKafka(
                                                                first.topicId().toString()))
                                                .setTopicName(first.topic())
                                                .setPartitions(numbers)));
    }
}
