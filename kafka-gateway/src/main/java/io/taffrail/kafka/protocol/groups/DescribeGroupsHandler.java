// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayGroupQueries;
import io.taffrail.kafka.group.ClassicGroupView;
import io.taffrail.kafka.protocol.session.AuthorizedOperations;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;

/**
 * DescribeGroups: members with their assignments if this gateway coordinates them, and otherwise
 * what the cluster knows.
 */
public final class DescribeGroupsHandler {

    private DescribeGroupsHandler() {}

    public static CompletableFuture<DescribeGroupsResponseData> answer(
            DescribeGroupsRequestData request, KafkaCall call) {
        var groups =
                call.each(
                        request.groups(),
                        id ->
                                describe(call, id)
                                        .exceptionally(thrown ->
                                                new DescribedGroup()
                                                        .setErrorCode(
                                                                KafkaRefusalLog.ofGroup(
                                                                                id,
                                                                                GatewayCallFailures
                                                                                        .of(thrown))
                                                                        .code()))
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
                .thenApply(new DescribeGroupsResponseData()::setGroups);
    }

    /** Always asks the cluster, which checks the caller's permission. */
    private static CompletableFuture<DescribedGroup> describe(KafkaCall call, String groupId) {
        return GatewayGroupQueries.describe(call.caller(), groupId)
                .thenCombine(
                        call.coordinator().describe(groupId),
                        (stored, hosted) ->
                                hosted.map(KafkaGroupTranslator::inClassicForm)
                                        .map(DescribeGroupsHandler::of)
                                        .or(() -> stored.map(DescribeGroupsHandler::of))
                                        .orElseGet(
                                                () -> new DescribedGroup().setGroupState("Dead")));
    }

    private static DescribedGroup of(ClassicGroupView group) {
        return new DescribedGroup()
                .setGroupState(KafkaGroupTranslator.state(group.state()))
                .setProtocolType(group.protocolType())
                .setProtocolData(group.protocol())
                .setMembers(
                        group.members().stream()
                                .map(member ->
                                        member(
                                                        member.identity().memberId(),
                                                        member.terms().clientId(),
                                                        member.terms().address())
                                                .setGroupInstanceId(
                                                        member.identity().instanceId().orElse(null))
                                                .setMemberMetadata(member.metadata().toByteArray())
                                                .setMemberAssignment(
                                                        member.assignment().toByteArray()))
                                .toList());
    }

    private static DescribedGroup of(DescribeGroupResponse group) {
        return new DescribedGroup()
                .setGroupState(KafkaGroupTranslator.state(group.getGroup()))
                .setProtocolType(KafkaGroupTranslator.protocolType(group.getGroup()))
                .setMembers(
                        group.getMembersList().stream()
                                .map(member ->
                                        member(
                                                member.getMemberId(),
                                                member.getClientId(),
                                                member.getAddress()))
                                .toList());
    }

    private static DescribedGroupMember member(String id, String clientId, String address) {
        return new DescribedGroupMember()
                .setMemberId(id)
                .setClientId(clientId)
                .setClientHost(KafkaGroupTranslator.host(address));
    }
}
