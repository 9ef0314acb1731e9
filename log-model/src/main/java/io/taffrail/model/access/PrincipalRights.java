// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Holds the access rules, Kafka ACLs and quota that apply to one principal, and decides whether
 * they give it a permission.
 *
 * @param acls exact ACLs of Kafka, which allow less than any rule could say (A4)
 */
public record PrincipalRights(List<AccessRule> rules, List<KafkaAcl> acls, Quota quota) {
    /** Rights of a caller without any restriction. */
    public static final PrincipalRights ALL =
            new PrincipalRights(
                    List.of(AccessRule.parse("*", "admin", "cluster")),
                    Quota.none(NamePattern.ALL));

    public PrincipalRights(List<AccessRule> rules, Quota quota) {
        this(rules, List.of(), quota);
    }

    /** Returns the rules together with those that cover the ACLs, for listings. */
    public List<AccessRule> covering() {
        return KafkaAcl.withRules(rules, acls);
    }

    /** Returns the first rule that gives the permission or covers its ACL. Empty: it is denied. */
    public Optional<AccessRule> decide(Permission needed) {
        for (AccessRule rule : rules) {
            if (rule.allows(needed)) {
                return Optional.of(rule);
            }
        }
        for (KafkaAcl acl : acls) {
            if (acl.allows(needed)) {
                return acl.rule();
            }
        }
        return Optional.empty();
    }

    public boolean allows(Permission needed) {
        return decide(needed).isPresent();
    }

    /** Returns the names of the topics or groups that the principal may describe. */
    public List<NamePattern> visible(ResourceKind kind) {
        return Stream.concat(
                        rules.stream().filter(rule -> rule.covers(kind)).map(AccessRule::name),
                        aclsFor(Operation.DESCRIBE, kind).map(KafkaAcl::name))
                .toList();
    }

    /** Returns whether the principal may do this with any topic or group at all. */
    public boolean allowsSome(Operation operation, ResourceKind kind) {
        return rules.stream()
                        .anyMatch(rule -> rule.covers(kind) && rule.operation().includes(operation))
                || aclsFor(operation, kind).findAny().isPresent();
    }

    private Stream<KafkaAcl> aclsFor(Operation operation, ResourceKind kind) {
        return acls.stream()
                .filter(acl -> acl.allows(new Permission(operation, kind, acl.name().text())));
    }
}
