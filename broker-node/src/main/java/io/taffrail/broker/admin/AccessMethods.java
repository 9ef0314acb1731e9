// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.v1.AlterAccessRequest;
import io.taffrail.api.v1.AlterAccessResponse;
import io.taffrail.api.v1.CheckAccessRequest;
import io.taffrail.api.v1.CheckAccessResponse;
import io.taffrail.api.v1.DescribeAccessResponse;
import io.taffrail.api.v1.DescribeCallerResponse;
import io.taffrail.broker.connection.InvalidArgument;
import io.taffrail.broker.metadata.ActiveController;
import io.taffrail.broker.metadata.ClusterView;
import io.taffrail.broker.metadata.NoMetadata;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.security.SecurityConfig;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.PatternChecks;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.ResourceKind;
import io.taffrail.model.access.Rights;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Methods of AdminService for access rules and quotas. */
final class AccessMethods {
    private static final Duration AT_MOST = Duration.ofSeconds(30);
    private static final Duration CATCH_UP = Duration.ofSeconds(1);
    private static final int MAX_ITEMS = 1_000;

    private final ClusterView view;
    private final ActiveController controller;
    private final Optional<SecurityConfig> security;

    AccessMethods(
            ClusterView view, ActiveController controller, Optional<SecurityConfig> security) {
        this.view = view;
        this.controller = controller;
        this.security = security;
    }

    CompletableFuture<AlterAccessResponse> alter(AlterAccessRequest request) {
        InvalidArgument.unlessWithin(
                1,
                request.getAddedRulesCount()
                        + request.getRemovedRulesCount()
                        + request.getQuotasCount(),
                MAX_ITEMS,
                "request");
        try {
            PatternChecks.requireMatchable(AccessTranslator.toModel(request));
        } catch (IllegalArgumentException e) {
            throw InvalidArgument.of("request", e.getMessage());
        }
        return controller
                .administer(
                        AdministerRequest.newBuilder().setAlterAccess(request).build(),
                        CallDeadline.remaining(AT_MOST))
                .thenApply(
                        done ->
                                AlterAccessResponse.newBuilder()
                                        .setChanged(done.getChangesCount() > 0)
                                        .build());
    }

    CompletableFuture<DescribeAccessResponse> describe() {
        NoMetadata.refuse(view.image());
        return view.catchUp(CATCH_UP)
                .thenApply(
                        image -> {
                            DescribeAccessResponse.Builder response =
                                    DescribeAccessResponse.newBuilder();
                            image.access()
                                    .rules()
                                    .forEach(
                                            rule ->
                                                    response.addRules(
                                                            AccessTranslator.toProto(rule)));
                            image.access()
                                    .quotas()
                                    .forEach(
                                            quota ->
                                                    response.addQuotas(
                                                            AccessTranslator.toProto(quota)));
                            return response.build();
                        });
    }

    CompletableFuture<CheckAccessResponse> check(CheckAccessRequest request) {
        String principal =
                valid(
                                "principal",
                                () -> new NamePattern(request.getPrincipal(), false).asPrincipal())
                        .text();
        ResourceKind kind =
                valid("resource_kind", () -> AccessTranslator.toModel(request.getResourceKind()));
        Permission needed =
                valid(
                        "operation",
                        () ->
                                new Permission(
                                        AccessTranslator.toModel(request.getOperation()),
                                        kind,
                                        request.getResourceName()));
        NoMetadata.refuse(view.image());
        return view.catchUp(CATCH_UP).thenApply(image -> decide(image.access(), principal, needed));
    }

    CompletableFuture<DescribeCallerResponse> caller() {
        CallRights caller = CallRights.current();
        Rights rights = caller.rights().get();
        return CompletableFuture.completedFuture(
                DescribeCallerResponse.newBuilder()
                        .setPrincipal(caller.principal().orElse(""))
                        .addAllRules(
                                rights.rules().stream().map(AccessTranslator::toProto).toList())
                        .setQuota(AccessTranslator.toProto(rights.quota()))
                        .setEnforced(isEnforced())
                        .build());
    }

    private boolean isEnforced() {
        return security.filter(config -> !config.acceptsPlaintext()).isPresent();
    }

    private CheckAccessResponse decide(AccessPolicy policy, String principal, Permission needed) {
        CheckAccessResponse.Builder response =
                CheckAccessResponse.newBuilder().setEnforced(isEnforced());
        if (security.filter(config -> config.isPrivileged(principal)).isPresent()) {
            return response.setAllowed(true).build();
        }
        policy.rightsOf(principal)
                .decide(needed)
                .ifPresent(
                        rule -> response.setAllowed(true).setRule(AccessTranslator.toProto(rule)));
        return response.build();
    }

    private static <T> T valid(String field, Supplier<T> reader) {
        try {
            return reader.get();
        } catch (IllegalArgumentException e) {
            throw InvalidArgument.of(field, e.getMessage());
        }
    }
}
