// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.api.v1.GroupSummary;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Groups;
import io.taffrail.kafka.coordinator.Topology;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.Call;
import io.taffrail.kafka.protocol.session.Refusals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;

/**
 * ListGroups: the groups that this broker coordinates. Clients ask every broker, and exporters fail
 * if they get a group twice.
 */
public final class ListGroupsHandler {
    private ListGroupsHandler() {}

    public static CompletableFuture<ListGroupsResponseData> answer(
            ListGroupsRequestData request, Call call) {
        ListGroupsResponseData response = new ListGroupsResponseData();
        return Groups.list(call.caller())
                .thenCombine(
                        call.topology(),
                        (groups, topology) -> response.setGroups(list(request, groups, topology)))
                .exceptionally(thrown ->
                        response.setErrorCode(
                                Refusals.logged(
                                                KafkaErrors.ofGroup(Failures.of(thrown)),
                                                "a list of groups",
                                                Failures.of(thrown))
                                        .code()));
    }

    private static List<ListedGroup> list(
            ListGroupsRequestData request, List<GroupSummary> groups, Topology topology) {
        return groups.stream()
                .filter(group -> topology.coordinatorOf(group).id() == topology.self().id())
                .map(ListGroupsHandler::listed)
                .filter(group -> passes(request.statesFilter(), group.groupState()))
                .filter(group -> passes(request.typesFilter(), group.groupType()))
                .toList();
    }

    private static ListedGroup listed(GroupSummary group) {
        return new ListedGroup()
                .setGroupId(group.getGroupId())
                .setProtocolType(GroupReports.protocolType(group))
                .setGroupState(GroupReports.state(group))
                .setGroupType(GroupReports.hasNewerProtocol(group) ? "consumer" : "classic");
    }

    private static boolean passes(List<String> filter, String value) {
        return filter.isEmpty() || filter.stream().anyMatch(value::equalsIgnoreCase);
    }
}
