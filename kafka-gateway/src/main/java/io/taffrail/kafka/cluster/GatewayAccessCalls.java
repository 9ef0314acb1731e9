// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.v1.AccessListing;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeAccessRequest;
import io.taffrail.api.v1.DescribeAccessResponse;
import io.taffrail.api.v1.DescribeCallerRequest;
import io.taffrail.api.v1.DescribeCallerResponse;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.access.Quota;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the Kafka gateway's calls that read and change the cluster's access rules, quotas and
 * users. Each call has the rights of the given {@link GatewayCaller}.
 */
public final class GatewayAccessCalls {
    /** Limit of AlterAccess. */
    public static final int ITEMS_IN_A_CALL = 1_000;

    private GatewayAccessCalls() {}

    /**
     * Returns a part of the policy, with Kafka's ACLs as they were written. It may have more than
     * the principal and the resource ask for. An empty text means all.
     */
    public static CompletableFuture<DescribeAccessResponse> describe(
            GatewayCaller caller, AccessListing part, String principal, String resourceName) {
        return caller.call(
                AdminServiceGrpc.getDescribeAccessMethod(),
                DescribeAccessRequest.newBuilder()
                        .setSeparateKafkaAcls(true)
                        .setOnly(part)
                        .setPrincipal(principal)
                        .setResourceName(resourceName)
                        .build());
    }

    /** Returns whether the cluster applies rules to the clients of this gateway, or to this one. */
    public static CompletableFuture<Boolean> isSecured(GatewayCaller caller) {
        return identity(caller)
                .thenApply(own -> own.getEnforced() || !own.getPrincipal().isEmpty());
    }

    public static CompletableFuture<Boolean> has(GatewayCaller caller, Permission permission) {
        return rights(caller).thenApply(rights -> rights.allows(permission));
    }

    /** Completes with the caller's present rights. */
    public static CompletableFuture<PrincipalRights> rights(GatewayCaller caller) {
        return identity(caller)
                .thenApply(own ->
                        new PrincipalRights(
                                own.getRulesList().stream().map(AccessTranslator::toModel).toList(),
                                own.getKafkaAclsList().stream()
                                        .map(AccessTranslator::toModel)
                                        .toList(),
                                PrincipalRights.ALL.quota()));
    }

    private static CompletableFuture<DescribeCallerResponse> identity(GatewayCaller caller) {
        return caller.call(
                AdminServiceGrpc.getDescribeCallerMethod(),
                DescribeCallerRequest.newBuilder().setSeparateKafkaAcls(true).build());
    }

    /**
     * Fails unless the caller may change the cluster, so that a request which changes nothing is
     * refused too. The broker refuses it, for its audit log.
     */
    public static CompletableFuture<?> requireAdministrator(GatewayCaller caller) {
        return requireRightTo(caller, AccessChange.add());
    }

    /** Does the same for the settings and quotas of the cluster. */
    public static CompletableFuture<?> requireRightToSettings(GatewayCaller caller) {
        return requireRightTo(caller, AccessChange.set(Quota.none(NamePattern.ALL)));
    }

    private static CompletableFuture<?> requireRightTo(GatewayCaller caller, AccessChange example) {
        return rights(caller)
                .thenCompose(rights ->
                        example.permissions().stream().allMatch(rights::allows)
                                ? completedFuture(null)
                                : caller.callPatiently(
                                        AdminServiceGrpc.getAlterAccessMethod(),
                                        AccessTranslator.toProto(example).toBuilder()
                                                .setValidateOnly(true)
                                                .build()));
    }

    /** Makes a change of at most {@link #ITEMS_IN_A_CALL} items. */
    public static CompletableFuture<Void> alter(GatewayCaller caller, AccessChange change) {
        return caller.callPatiently(
                        AdminServiceGrpc.getAlterAccessMethod(), AccessTranslator.toProto(change))
                .thenAccept(done -> {});
    }
}
