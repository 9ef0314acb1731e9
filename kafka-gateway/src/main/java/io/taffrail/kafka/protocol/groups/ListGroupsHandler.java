// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.api.v1.GroupSummary;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayGroupQueries;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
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
            ListGroupsRequestData request, KafkaCall call) {
        ListGroupsResponseData response = new ListGroupsResponseData();
        return GatewayGroupQueries.list(call.caller())
                .thenCombine(
                        call.topology(),
                        (groups, topology) -> response.setGroups(list(request, groups, topology)))
                .exceptionally(thrown ->
                        response.setErrorCode(
                                KafkaRefusalLog.logged(
                                                KafkaErrors.ofGroup(GatewayCallFailures.of(thrown)),
                                                "a list of groups",
                                                GatewayCallFailures.of(thrown))
                                        .code()));
    }

    private static List<ListedGroup> list(
            ListGroupsRequestData request,
            List<GroupSummary> groups,
            KafkaBrokerTopology topology) {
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
                .setProtocolType(KafkaGroupTranslator.protocolType(group))
                .setGroupState(KafkaGroupTranslator.state(group))
                .setGroupType(
                        KafkaGroupTranslator.hasNewerProtocol(group) ? "consumer" : "classic");
    }

    private static boolean passes(List<String> filter, String value) {
        return filter.isEmpty() || filter.stream().anyMatch(value::equalsIgnoreCase);
    }
}
