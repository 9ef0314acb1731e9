// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import com.google.common.collect.Maps;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Computes which operations a caller may perform on a topic, a group or the cluster, as the bit
 * field that Kafka's responses carry (KIP-430).
 */
public record AuthorizedOperations(Predicate<Permission> allows) {

    private static final Map<AclOperation, Operation> OF_TOPICS =
            Map.of(
                    AclOperation.READ,
                    Operation.READ,
                    AclOperation.WRITE,
                    Operation.WRITE,
                    AclOperation.CREATE,
                    Operation.CREATE,
                    AclOperation.DELETE,
                    Operation.DELETE,
                    AclOperation.ALTER,
                    Operation.ALTER,
                    AclOperation.DESCRIBE,
                    Operation.DESCRIBE,
                    AclOperation.DESCRIBE_CONFIGS,
                    Operation.DESCRIBE,
                    AclOperation.ALTER_CONFIGS,
                    Operation.ALTER);
    private static final Map<AclOperation, Operation> OF_GROUPS =
            Maps.filterKeys(
                    OF_TOPICS,
                    each ->
                            !Set.of(AclOperation.WRITE, AclOperation.CREATE, AclOperation.ALTER)
                                    .contains(each));
    private static final Map<AclOperation, Operation> OF_THE_CLUSTER =
            Map.of(
                    AclOperation.CREATE,
                    Operation.ADMIN,
                    AclOperation.ALTER,
                    Operation.ADMIN,
                    AclOperation.DESCRIBE,
                    Operation.DESCRIBE,
                    AclOperation.CLUSTER_ACTION,
                    Operation.ADMIN,
                    AclOperation.DESCRIBE_CONFIGS,
                    Operation.DESCRIBE,
                    AclOperation.ALTER_CONFIGS,
                    Operation.ADMIN,
                    AclOperation.IDEMPOTENT_WRITE,
                    Operation.ADMIN);

    private static final Set<AclOperation> OF_SETTINGS =
            Set.of(AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS);

    /** Lets {@code add} put them into a response, if the client has asked for them. */
    public static <R> CompletableFuture<R> ifAsked(
            boolean isAsked,
            KafkaCall call,
            CompletableFuture<R> response,
            BiConsumer<AuthorizedOperations, R> add) {
        return !isAsked
                ? response
                : response.thenCompose(answer ->
                        GatewayAccessCalls.rights(call.caller())
                                .thenApply(rights -> {
                                    add.accept(new AuthorizedOperations(rights::allows), answer);
                                    return answer;
                                }));
    }

    public int onTopic(String topic) {
        return bits(OF_TOPICS, operation -> Permission.onTopic(operation, topic));
    }

    public int onGroup(String groupId) {
        return bits(OF_GROUPS, operation -> Permission.onGroup(operation, groupId));
    }

    public int onCluster() {
        return bits(OF_THE_CLUSTER, Permission::onCluster);
    }

    private int bits(
            Map<AclOperation, Operation> operations, Function<Operation, Permission> permission) {
        return operations.entrySet().stream()
                .filter(each -> {
                    Permission needed = permission.apply(each.getValue());
                    return allows.test(
                            OF_SETTINGS.contains(each.getKey()) ? needed.forSettings() : needed);
                })
                .mapToInt(each -> 1 << each.getKey().code())
                .sum();
    }
}
