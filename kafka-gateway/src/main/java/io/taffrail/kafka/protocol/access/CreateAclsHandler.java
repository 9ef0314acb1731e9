// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.KafkaAcl;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.protocol.Errors;

/** CreateAcls: stores the ACLs that the cluster can enforce, and refuses the others. */
public final class CreateAclsHandler {
    private CreateAclsHandler() {}

    public static CompletableFuture<CreateAclsResponseData> answer(
            CreateAclsRequestData request, KafkaCall call) {
        List<AclCreation> wishes = request.creations();
        return KafkaAdminOutcome.ofEnforcedChange(
                        call.caller(), GatewayAccessCalls::requireAdministrator)
                .thenCompose(allowed ->
                        allowed.isDone()
                                ? call.each(
                                        Lists.partition(wishes, GatewayAccessCalls.ITEMS_IN_A_CALL),
                                        some -> create(call, some))
                                : completedFuture(
                                        List.of(Collections.nCopies(wishes.size(), allowed))))
                .thenApply(parts ->
                        new CreateAclsResponseData()
                                .setResults(
                                        parts.stream()
                                                .flatMap(List::stream)
                                                .map(each ->
                                                        new AclCreationResult()
                                                                .setErrorCode(each.code())
                                                                .setErrorMessage(each.message()))
                                                .toList()));
    }

    /** Tries all in one step. If one is invalid, each gets its own step and outcome. */
    private static CompletableFuture<List<KafkaAdminOutcome>> create(
            KafkaCall call, List<AclCreation> wishes) {
        return createAll(call, wishes)
                .thenCompose(outcome ->
                        outcome.error() == Errors.INVALID_REQUEST && wishes.size() > 1
                                ? call.each(wishes, wish -> createAll(call, List.of(wish)))
                                : completedFuture(Collections.nCopies(wishes.size(), outcome)));
    }

    private static CompletableFuture<KafkaAdminOutcome> createAll(
            KafkaCall call, List<AclCreation> wishes) {
        List<KafkaAcl> acls;
        try {
            acls = wishes.stream().map(AclBindings::read).toList();
        } catch (IllegalArgumentException e) {
            return completedFuture(KafkaAdminOutcome.invalid(e.getMessage()));
        }
        return KafkaAdminOutcome.of(
                GatewayAccessCalls.alter(call.caller(), AccessChange.ofAcls(acls, List.of())));
    }
}
