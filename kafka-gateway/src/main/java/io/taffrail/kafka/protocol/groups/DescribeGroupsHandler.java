// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.api.v1.DescribeGroupResponse;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Groups;
import io.taffrail.kafka.group.GroupView;
import io.taffrail.kafka.protocol.session.AuthorizedOperations;
import io.taffrail.kafka.protocol.session.Call;
import io.taffrail.kafka.protocol.session.Refusals;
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
            DescribeGroupsRequestData request, Call call) {
        var groups =
                call.each(
                        request.groups(),
                        id ->
                                describe(call, id)
                                        .exceptionally(thrown ->
                                                new DescribedGroup()
                                                        .setErrorCode(
                                                                Refusals.ofGroup(
                                                                                id,
                                                                                Failures.of(thrown))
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
    private static CompletableFuture<DescribedGroup> describe(Call call, String groupId) {
        return Groups.describe(call.caller(), groupId)
                .thenCombine(
                        call.coordinator().describe(groupId),
                        (stored, hosted) ->
                                hosted.map(GroupReports::inClassicForm)
                                        .map(DescribeGroupsHandler::of)
                                        .or(() -> stored.map(DescribeGroupsHandler::of))
                                        .orElseGet(
                                                () -> new DescribedGroup().setGroupState("Dead")));
    }

    private static DescribedGroup of(GroupView group) {
        return new DescribedGroup()
                .setGroupState(GroupReports.state(group.state()))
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
                .setGroupState(GroupReports.state(group.getGroup()))
                .setProtocolType(GroupReports.protocolType(group.getGroup()))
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
                .setClientHost(GroupReports.host(address));
    }
}
