// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.AccessPolicy;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteAclsResponse;

/** DeleteAcls: removes what DescribeAcls shows for each filter. */
public final class DeleteAclsHandler {
    private DeleteAclsHandler() {}

    public static CompletableFuture<DeleteAclsResponseData> answer(
            DeleteAclsRequestData request, KafkaCall call) {
        return KafkaAdminOutcome.ofEnforcedChange(
                        call.caller(), GatewayAccessCalls::requireAdministrator)
                .thenCompose(allowed ->
                        call.each(
                                request.filters(),
                                filter ->
                                        allowed.isDone()
                                                ? delete(call, filter)
                                                : completedFuture(result(allowed))))
                .thenApply(new DeleteAclsResponseData()::setFilterResults);
    }

    private static CompletableFuture<DeleteAclsFilterResult> delete(
            KafkaCall call, DeleteAclsFilter given) {
        Optional<AclBindingFilter> filter =
                AclBindings.filter(
                        given.resourceTypeFilter(),
                        given.resourceNameFilter(),
                        given.patternTypeFilter(),
                        AclBindings.entryFilter(
                                given.principalFilter(),
                                given.hostFilter(),
                                given.operation(),
                                given.permissionType()));
        if (filter.isEmpty()) {
            return completedFuture(result(DescribeAclsHandler.UNKNOWN_FILTER));
        }
        return AclBindings.policyFor(call.caller(), filter.get())
                .thenCompose(policy -> delete(call, policy, filter.get()))
                .exceptionally(thrown -> result(KafkaAdminOutcome.ofFailure(thrown)));
    }

    private static CompletableFuture<DeleteAclsFilterResult> delete(
            KafkaCall call, AccessPolicy policy, AclBindingFilter filter) {
        List<AclBinding> doomed = AclBindings.in(policy).stream().filter(filter::matches).toList();
        return call.each(
                        AclBindings.removal(policy, new HashSet<>(doomed)),
                        step -> GatewayAccessCalls.alter(call.caller(), step))
                .thenApply(done ->
                        result(KafkaAdminOutcome.DONE)
                                .setMatchingAcls(
                                        doomed.stream()
                                                .map(acl ->
                                                        DeleteAclsResponse.matchingAcl(
                                                                acl, ApiError.NONE))
                                                .toList()));
    }

    private static DeleteAclsFilterResult result(KafkaAdminOutcome outcome) {
        return new DeleteAclsFilterResult()
                .setErrorCode(outcome.code())
                .setErrorMessage(outcome.message());
    }
}
