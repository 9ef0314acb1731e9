// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.api.v1.DeleteGroupRequest;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.Errors;

/** DeleteGroups: deletes groups without members, with their positions. */
public final class DeleteGroupsHandler {

    private DeleteGroupsHandler() {}

    public static CompletableFuture<DeleteGroupsResponseData> answer(
            DeleteGroupsRequestData request, KafkaCall call) {
        return call.each(
                        request.groupsNames(),
                        id ->
                                call.caller()
                                        .call(
                                                GroupServiceGrpc.getDeleteGroupMethod(),
                                                DeleteGroupRequest.newBuilder()
                                                        .setGroupId(id)
                                                        .build())
                                        .handle((deleted, thrown) ->
                                                new DeletableGroupResult()
                                                        .setGroupId(id)
                                                        .setErrorCode(
                                                                (thrown == null
                                                                                ? Errors.NONE
                                                                                : KafkaRefusalLog
                                                                                        .ofGroup(
                                                                                                id,
                                                                                                GatewayCallFailures
                                                                                                        .of(
                                                                                                                thrown)))
                                                                        .code())))
                .thenApply(results ->
                        new DeleteGroupsResponseData()
                                .setResults(new DeletableGroupResultCollection(results)));
    }
}
