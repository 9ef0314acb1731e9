// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.AccessPolicy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.requests.DescribeAclsResponse;

/**
 * DescribeAcls: Kafka's ACLs and the cluster's own rules. Without security, it gets the answer of a
 * Kafka without an authorizer, with which MirrorMaker continues.
 */
public final class DescribeAclsHandler {
    static final KafkaAdminOutcome UNKNOWN_FILTER =
            KafkaAdminOutcome.invalid("the filter has an unknown type or operation");

    private DescribeAclsHandler() {}

    public static CompletableFuture<DescribeAclsResponseData> answer(
            DescribeAclsRequestData request, KafkaCall call) {
        Optional<AclBindingFilter> filter =
                AclBindings.filter(
                        request.resourceTypeFilter(),
                        request.resourceNameFilter(),
                        request.patternTypeFilter(),
                        AclBindings.entryFilter(
                                request.principalFilter(),
                                request.hostFilter(),
                                request.operation(),
                                request.permissionType()));
        if (filter.isEmpty()) {
            return completedFuture(response(UNKNOWN_FILTER));
        }
        return GatewayAccessCalls.isSecured(call.caller())
                .thenCompose(secured ->
                        secured
                                ? AclBindings.policyFor(call.caller(), filter.get())
                                        .thenApply(policy -> list(policy, filter.get()))
                                : completedFuture(response(KafkaAdminOutcome.WITHOUT_SECURITY)))
                .exceptionally(thrown -> response(KafkaAdminOutcome.ofFailure(thrown)));
    }

    private static DescribeAclsResponseData list(AccessPolicy policy, AclBindingFilter filter) {
        List<AclBinding> found = AclBindings.in(policy).stream().filter(filter::matches).toList();
        return response(KafkaAdminOutcome.DONE)
                .setResources(DescribeAclsResponse.aclsResources(found));
    }

    private static DescribeAclsResponseData response(KafkaAdminOutcome outcome) {
        return new DescribeAclsResponseData()
                .setErrorCode(outcome.code())
                .setErrorMessage(outcome.message());
    }
}
