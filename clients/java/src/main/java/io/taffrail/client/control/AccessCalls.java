// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CheckAccessRequest;
import io.taffrail.api.v1.CheckAccessResponse;
import io.taffrail.api.v1.DescribeAccessRequest;
import io.taffrail.api.v1.DescribeAccessResponse;
import io.taffrail.api.v1.DescribeCallerRequest;
import io.taffrail.api.v1.DescribeCallerResponse;
import io.taffrail.client.admin.AccessCheck;
import io.taffrail.client.admin.Caller;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.UnaryCall;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.Quota;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Admin calls for access rules and quotas. */
public final class AccessCalls {
    private final Connection connection;

    AccessCalls(Connection connection) {
        this.connection = connection;
    }

    public CompletableFuture<Reply<Boolean>> alter(AccessChange change) {
        return UnaryCall.read( // a repetition has no effect
                        connection,
                        AdminServiceGrpc.getAlterAccessMethod(),
                        AccessTranslator.toProto(change),
                        "cannot change rules or quotas")
                .thenApply(answer -> new Reply<>(answer, answer.getChanged()));
    }

    /** Fails as {@link #alter} would, but changes nothing. */
    public CompletableFuture<?> validate(AccessChange change) {
        return UnaryCall.read(
                connection,
                AdminServiceGrpc.getAlterAccessMethod(),
                AccessTranslator.toProto(change).toBuilder().setValidateOnly(true).build(),
                "cannot change rules or quotas");
    }

    CompletableFuture<AccessPolicy> describe() {
        return ask().thenApply(AccessCalls::policy);
    }

    public CompletableFuture<List<Reply<AccessRule>>> rules() {
        return ask().thenApply(
                        answer -> Reply.each(answer.getRulesList(), AccessTranslator::toModel));
    }

    public CompletableFuture<List<Reply<Quota>>> quotas() {
        return ask().thenApply(
                        answer -> Reply.each(answer.getQuotasList(), AccessTranslator::toModel));
    }

    private CompletableFuture<DescribeAccessResponse> ask() {
        return UnaryCall.read(
                connection,
                AdminServiceGrpc.getDescribeAccessMethod(),
                DescribeAccessRequest.getDefaultInstance(),
                "cannot list rules and quotas");
    }

    private static AccessPolicy policy(DescribeAccessResponse answer) {
        return AccessPolicy.EMPTY.apply(
                new AccessChange(
                        answer.getRulesList().stream().map(AccessTranslator::toModel).toList(),
                        List.of(),
                        answer.getQuotasList().stream().map(AccessTranslator::toModel).toList()));
    }

    public CompletableFuture<Reply<AccessCheck>> check(String principal, Permission permission) {
        CheckAccessRequest request =
                CheckAccessRequest.newBuilder()
                        .setPrincipal(principal)
                        .setOperation(AccessTranslator.toProto(permission.operation()))
                        .setResourceKind(AccessTranslator.toProto(permission.kind()))
                        .setResourceName(permission.name())
                        .build();
        return UnaryCall.read(
                        connection,
                        AdminServiceGrpc.getCheckAccessMethod(),
                        request,
                        "cannot check the permission")
                .thenApply(answer -> Reply.of(answer, AccessCalls::checked));
    }

    public CompletableFuture<Reply<Caller>> caller() {
        return UnaryCall.read(
                        connection,
                        AdminServiceGrpc.getDescribeCallerMethod(),
                        DescribeCallerRequest.getDefaultInstance(),
                        "cannot describe the caller")
                .thenApply(answer -> Reply.of(answer, AccessCalls::identified));
    }

    private static Caller identified(DescribeCallerResponse answer) {
        return new Caller(
                answer.getPrincipal(),
                answer.getRulesList().stream().map(AccessTranslator::toModel).toList(),
                AccessTranslator.toModel(answer.getQuota()),
                answer.getEnforced());
    }

    private static AccessCheck checked(CheckAccessResponse answer) {
        return new AccessCheck(
                answer.getAllowed(),
                answer.hasRule()
                        ? Optional.of(AccessTranslator.toModel(answer.getRule()))
                        : Optional.empty(),
                answer.getEnforced());
    }
}
