// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import com.google.common.collect.Lists;
import io.taffrail.api.AccessTranslator;
import io.taffrail.api.v1.AccessListing;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.KafkaAcl;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.PatternChecks;
import io.taffrail.model.access.ResourceKind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Translator between Kafka's ACLs and the cluster's policy. */
final class AclBindings {
    private static final String USER = "User:";
    private static final String ANY = "*";

    private AclBindings() {}

    /**
     * Reads an ACL to create.
     *
     * @throws IllegalArgumentException if the cluster could not enforce it (A1)
     */
    static KafkaAcl read(AclCreation wish) {
        ResourceType type = ResourceType.fromCode(wish.resourceType());
        AclOperation operation = AclOperation.fromCode(wish.operation());
        require(!type.isUnknown() && type != ResourceType.ANY, "the ACL needs a resource type");
        require(
                !operation.isUnknown() && operation != AclOperation.ANY,
                "the ACL needs an operation");
        require(
                wish.permissionType() == AclPermissionType.ALLOW.code(),
                "an ACL can only allow: Taffrail denies everything else, and has no DENY");
        require(wish.host().equals(ANY), "an ACL cannot depend on the client's host: it must be *");
        require(wish.principal().startsWith(USER), "a principal must begin with " + USER);
        NamePattern name = name(wish);
        require(
                type != ResourceType.CLUSTER || name.text().equals(Resource.CLUSTER_NAME),
                "the name of the cluster is " + Resource.CLUSTER_NAME);
        KafkaAcl acl =
                new KafkaAcl(
                        KafkaUsers.principalOf(wish.principal().substring(USER.length())),
                        type.name(),
                        name,
                        operation.name());
        PatternChecks.requireMatchable(AccessChange.ofAcls(List.of(acl), List.of()));
        return acl;
    }

    private static NamePattern name(AclCreation wish) {
        PatternType type = PatternType.fromCode(wish.resourcePatternType());
        String name = wish.resourceName();
        require(type.isSpecific(), "the ACL needs a literal name or a prefix");
        require(!name.isEmpty(), "the name of a resource must not be empty");
        if (type == PatternType.LITERAL && name.equals(ANY)) {
            return NamePattern.ALL;
        }
        require(!name.endsWith(ANY), "a name cannot end with *: use a prefixed pattern without it");
        return new NamePattern(name, type == PatternType.PREFIXED);
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    static AclBinding of(KafkaAcl acl) {
        boolean isAll = acl.name().equals(NamePattern.ALL);
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.fromString(acl.resourceType()),
                        isAll ? ANY : acl.name().text(),
                        acl.name().prefix() && !isAll ? PatternType.PREFIXED : PatternType.LITERAL),
                new AccessControlEntry(
                        USER + KafkaUsers.nameOf(acl.principal()),
                        ANY,
                        AclOperation.fromString(acl.operation()),
                        AclPermissionType.ALLOW));
    }

    /** Shows one of Taffrail's own rules, so that a list of ACLs hides nobody's access. */
    static AclBinding of(AccessRule rule) {
        return of(
                new KafkaAcl(
                        rule.principal(),
                        rule.isOfStagedWriters()
                                ? ResourceType.TRANSACTIONAL_ID.name()
                                : rule.kind().name(),
                        rule.kind() == ResourceKind.CLUSTER
                                ? NamePattern.parse(Resource.CLUSTER_NAME)
                                : rule.name(),
                        rule.operation() == Operation.ADMIN
                                ? AclOperation.ALL.name()
                                : rule.operation().name()));
    }

    /**
     * Returns a part of the policy with all that a filter can match, and with the ACLs of those
     * rules.
     */
    static CompletableFuture<AccessPolicy> policyFor(
            GatewayCaller caller, AclBindingFilter filter) {
        String user = Objects.requireNonNullElse(filter.entryFilter().principal(), "");
        String name = Objects.requireNonNullElse(filter.patternFilter().name(), ANY);
        return GatewayAccessCalls.describe(
                        caller,
                        AccessListing.ACCESS_LISTING_RULES,
                        user.startsWith(USER)
                                ? KafkaUsers.filterFor(user.substring(USER.length()))
                                : "",
                        name.equals(ANY) ? "" : name)
                .thenApply(AccessTranslator::toModel);
    }

    /** Returns all ACLs and rules that this version of Kafka's protocol can name. */
    static List<AclBinding> in(AccessPolicy policy) {
        return Stream.concat(
                        policy.acls().stream().filter(AclBindings::isKnown).map(AclBindings::of),
                        policy.rules().stream().map(AclBindings::of))
                .distinct()
                .toList();
    }

    private static boolean isKnown(KafkaAcl acl) {
        return ResourceType.fromString(acl.resourceType()).compareTo(ResourceType.ANY) > 0
                && AclOperation.fromString(acl.operation()).compareTo(AclOperation.ANY) > 0;
    }

    /** Returns the steps that remove exactly these ACLs, each small enough for one call. */
    static List<AccessChange> removal(AccessPolicy policy, Set<AclBinding> doomed) {
        List<KafkaAcl> acls =
                policy.acls().stream()
                        .filter(acl -> isKnown(acl) && doomed.contains(of(acl)))
                        .toList();
        List<AccessChange> steps = new ArrayList<>();
        Lists.partition(acls, GatewayAccessCalls.ITEMS_IN_A_CALL)
                .forEach(some -> steps.add(AccessChange.ofAcls(List.of(), some)));
        // A rule takes the ACLs that stand for it along, so those that must stay are added again.
        Set<KafkaAcl> removed = new HashSet<>(acls);
        Map<Optional<AccessRule>, List<KafkaAcl>> staying =
                policy.acls().stream()
                        .filter(acl -> !removed.contains(acl))
                        .collect(Collectors.groupingBy(KafkaAcl::rule));
        List<AccessRule> rules =
                policy.rules().stream().filter(rule -> doomed.contains(of(rule))).toList();
        for (List<AccessRule> some :
                Lists.partition(rules, GatewayAccessCalls.ITEMS_IN_A_CALL / 4)) {
            List<KafkaAcl> again =
                    some.stream()
                            .flatMap(rule ->
                                    staying.getOrDefault(Optional.of(rule), List.of()).stream())
                            .toList();
            steps.add(new AccessChange(List.of(), some, List.of()).withAcls(again, List.of()));
        }
        return steps;
    }

    /** Returns a filter, whose texts may be null, or empty if one of its codes is unknown. */
    static Optional<AclBindingFilter> filter(
            byte type, String name, byte pattern, AccessControlEntryFilter entry) {
        return Optional.of(
                        new AclBindingFilter(
                                new ResourcePatternFilter(
                                        ResourceType.fromCode(type),
                                        name,
                                        PatternType.fromCode(pattern)),
                                entry))
                .filter(filter -> !filter.isUnknown());
    }

    static AccessControlEntryFilter entryFilter(
            String principal, String host, byte operation, byte permission) {
        return new AccessControlEntryFilter(
                principal,
                host,
                AclOperation.fromCode(operation),
                AclPermissionType.fromCode(permission));
    }
}
