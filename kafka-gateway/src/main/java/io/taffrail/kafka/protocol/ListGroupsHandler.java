// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Groups;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;

/**
 * ListGroups: the cluster's groups. Clients ask every broker and merge the lists, so each gateway
 * names all of them.
 */
final class ListGroupsHandler {

    private ListGroupsHandler() {}

    static CompletableFuture<ListGroupsResponseData> answer(
            ListGroupsRequestData request, Call call) {
        ListGroupsResponseData response = new ListGroupsResponseData();
        return Groups.list(call.caller())
                .handle(
                        (groups, thrown) ->
                                thrown != null
                                        ? response.setErrorCode(
                                                KafkaErrors.ofGroup(Failures.of(thrown)).code())
                                        : response.setGroups(
                                                groups.stream()
                                                        .map(
                                                                group ->
                                                                        new ListedGroup()
                                                                                .setGroupId(
                                                                                        group
                                                                                                .getGroupId())
                                                                                .setProtocolType(
                                                                                        GroupReports
                                                                                                .protocolType(
                                                                                                        group))
                                                                                .setGroupState(
                                                                                        GroupReports
                                                                                                .state(
                                                                                                        group))
                                                                                .setGroupType(
                                                                                        "classic"))
                                                        .filter(
                                                                group ->
                                                                        passes(
                                                                                        request
                                                                                                .statesFilter(),
                                                                                        group
                                                                                                .groupState())
                                                                                && passes(
                                                                                        request
                                                                                                .typesFilter(),
                                                                                        group
                                                                                                .groupType()))
                                                        .toList()));
    }

    private static boolean passes(List<String> filter, String value) {
        return filter.isEmpty() || filter.stream().anyMatch(value::equalsIgnoreCase);
    }
}
