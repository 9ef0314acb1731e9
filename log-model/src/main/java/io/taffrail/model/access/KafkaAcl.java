// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Holds an ACL as Kafka's tools have written it, so that it reads back the same (A2). It also knows
 * which {@code AccessRule} covers it, and what Kafka's authorizer would allow through it.
 *
 * @param resourceType Kafka's name, such as TRANSACTIONAL_ID
 * @param operation Kafka's name, such as DESCRIBE_CONFIGS
 * @param exact whether it allows only what it allows in Kafka (A4). Stored data: an ACL from before
 *     format 6 allows all that its rule does. The order ignores this
 */
public record KafkaAcl(
        NamePattern principal,
        String resourceType,
        NamePattern name,
        String operation,
        boolean exact)
        implements Comparable<KafkaAcl> {
    private static final Pattern WORD = Pattern.compile("[A-Z_]{1,40}");
    private static final Comparator<KafkaAcl> ORDER =
            Comparator.comparing(KafkaAcl::principal)
                    .thenComparing(KafkaAcl::resourceType)
                    .thenComparing(KafkaAcl::name)
                    .thenComparing(KafkaAcl::operation);

    private static final Set<String> INCLUDE_DESCRIBE = Set.of("READ", "WRITE", "DELETE", "ALTER");

    /** Rule that covers an ACL, by resource type and operation. */
    private static final Map<String, Permission> MEANINGS =
            Map.ofEntries(
                    onTopic("ALL", Operation.ADMIN),
                    onTopic("READ", Operation.READ),
                    onTopic("WRITE", Operation.WRITE),
                    onTopic("CREATE", Operation.CREATE),
                    onTopic("DELETE", Operation.DELETE),
                    onTopic("ALTER", Operation.ALTER),
                    onTopic("ALTER_CONFIGS", Operation.ALTER),
                    onTopic("DESCRIBE", Operation.DESCRIBE),
                    onTopic("DESCRIBE_CONFIGS", Operation.DESCRIBE),
                    onGroup("ALL", Operation.ADMIN),
                    onGroup("READ", Operation.READ),
                    onGroup("DELETE", Operation.DELETE),
                    onGroup("ALTER", Operation.ALTER),
                    onGroup("DESCRIBE", Operation.DESCRIBE),
                    onGroup("DESCRIBE_CONFIGS", Operation.DESCRIBE),
                    onTransactions("ALL", Operation.WRITE),
                    onTransactions("WRITE", Operation.WRITE),
                    onTransactions("DESCRIBE", Operation.DESCRIBE),
                    onCluster("ALL", Permission.onCluster(Operation.ADMIN)),
                    onCluster("ALTER", Permission.onCluster(Operation.ADMIN)),
                    onCluster("DESCRIBE", Permission.onCluster(Operation.DESCRIBE)),
                    onCluster("DESCRIBE_CONFIGS", Permission.onCluster(Operation.DESCRIBE)),
                    onCluster("CREATE", Permission.onTopic(Operation.CREATE, "")));

    public KafkaAcl {
        principal = principal.asPrincipal();
        if (!WORD.matcher(resourceType).matches() || !WORD.matcher(operation).matches()) {
            throw new IllegalArgumentException(
                    "an ACL needs Kafka's names of a resource type and an operation");
        }
        var _ = ruleOf(principal, resourceType, name, operation); // checks the name
        resourceType = resourceType.intern(); // a cluster may have 250,000 ACLs
        operation = operation.intern();
    }

    /** Creates an ACL as a tool asks for it. The broker decides whether it is exact. */
    public KafkaAcl(
            NamePattern principal, String resourceType, NamePattern name, String operation) {
        this(principal, resourceType, name, operation, false);
    }

    public KafkaAcl withExact(boolean isExact) {
        return new KafkaAcl(principal, resourceType, name, operation, isExact);
    }

    /** Returns some rules together with those that cover some ACLs, ordered by principal. */
    public static List<AccessRule> withRules(
            Collection<AccessRule> rules, Collection<KafkaAcl> acls) {
        return Stream.concat(rules.stream(), acls.stream().flatMap(acl -> acl.rule().stream()))
                .sorted()
                .distinct()
                .toList();
    }

    /** Returns whether Kafka's authorizer would give a permission through this ACL. */
    boolean allows(Permission needed) {
        String wanted = operationFor(needed);
        boolean includes =
                operation.equals(wanted)
                        || operation.equals("ALL")
                        || (wanted.equals("DESCRIBE") && INCLUDE_DESCRIBE.contains(operation))
                        || (wanted.equals("DESCRIBE_CONFIGS") && operation.equals("ALTER_CONFIGS"));
        if (!includes || AccessRule.opensInternalTopic(name, needed)) {
            return false;
        }
        if (resourceType.equals("CLUSTER")) {
            return needed.kind() == ResourceKind.CLUSTER || needed.operation() == Operation.CREATE;
        }
        return resourceType.equals(typeFor(needed)) && name.matches(needed.name());
    }

    private static String typeFor(Permission needed) {
        return needed.kind() == ResourceKind.GROUP
                        && (needed.operation() == Operation.WRITE
                                || needed.part() == Permission.Part.TRANSACTIONS)
                ? "TRANSACTIONAL_ID"
                : needed.kind().name();
    }

    /** Returns the operation that Kafka asks for. Where it has no such request, only All fits. */
    private static String operationFor(Permission needed) {
        boolean describes = needed.operation() == Operation.DESCRIBE;
        if (needed.part() == Permission.Part.SETTINGS) {
            return describes ? "DESCRIBE_CONFIGS" : "ALTER_CONFIGS";
        }
        if (needed.part() == Permission.Part.TRANSACTIONS && needed.kind() == ResourceKind.TOPIC) {
            return "READ";
        }
        return switch (needed.operation()) {
            case ADMIN -> needed.kind() == ResourceKind.CLUSTER ? "ALTER" : "ALL";
            case ALTER -> needed.kind() == ResourceKind.GROUP ? "ALL" : "ALTER";
            default -> needed.operation().name();
        };
    }

    private static Map.Entry<String, Permission> onTopic(String kafka, Operation own) {
        return Map.entry("TOPIC " + kafka, Permission.onTopic(own, ""));
    }

    private static Map.Entry<String, Permission> onGroup(String kafka, Operation own) {
        return Map.entry("GROUP " + kafka, Permission.onGroup(own, ""));
    }

    private static Map.Entry<String, Permission> onTransactions(String kafka, Operation own) {
        return Map.entry("TRANSACTIONAL_ID " + kafka, Permission.onGroup(own, ""));
    }

    private static Map.Entry<String, Permission> onCluster(String kafka, Permission own) {
        return Map.entry("CLUSTER " + kafka, own);
    }

    /** Returns the rule that covers it, or empty if it allows nothing. */
    public Optional<AccessRule> rule() {
        return switch (exact ? resourceType + " " + operation : "") {
            case "GROUP DESCRIBE_CONFIGS" -> Optional.empty();
            case "CLUSTER ALTER_CONFIGS" -> ruleOf(principal, resourceType, name, "ALTER");
            case "GROUP ALTER",
                    "GROUP WRITE",
                    "TRANSACTIONAL_ID READ",
                    "TRANSACTIONAL_ID DELETE",
                    "TRANSACTIONAL_ID ALTER",
                    "CLUSTER READ",
                    "CLUSTER WRITE",
                    "CLUSTER DELETE" ->
                    ruleOf(principal, resourceType, name, "DESCRIBE");
            default -> ruleOf(principal, resourceType, name, operation);
        };
    }

    private static Optional<AccessRule> ruleOf(
            NamePattern principal, String resourceType, NamePattern name, String operation) {
        NamePattern names = resourceType.equals("CLUSTER") ? NamePattern.ALL : name;
        return Optional.ofNullable(MEANINGS.get(resourceType + " " + operation))
                .map(own -> new AccessRule(principal, own.operation(), own.kind(), names));
    }

    @Override
    public int compareTo(KafkaAcl other) {
        return ORDER.compare(this, other);
    }
}
