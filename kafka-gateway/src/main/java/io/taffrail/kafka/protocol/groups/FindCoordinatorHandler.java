// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import com.google.common.util.concurrent.RateLimiter;
import io.taffrail.api.v1.DescribeWritersRequest;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.GatewayGroupQueries;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogFailure;
import io.taffrail.model.PlainText;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** FindCoordinator: the gateway that has a group's lease, or else the one that should take it. */
public final class FindCoordinatorHandler {
    private static final Logger LOG = LoggerFactory.getLogger(FindCoordinatorHandler.class);
    private static final RateLimiter LOG_LINES = RateLimiter.create(0.1);
    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;
    private static final short FIRST_VERSION_WITH_LISTS = 4;

    private FindCoordinatorHandler() {}

    public static CompletableFuture<FindCoordinatorResponseData> answer(
            FindCoordinatorRequestData request, KafkaCall call) {
        FindCoordinatorResponseData response = new FindCoordinatorResponseData();
        if (call.version() >= FIRST_VERSION_WITH_LISTS) {
            return call.each(request.coordinatorKeys(), key -> find(call, request.keyType(), key))
                    .thenApply(response::setCoordinators);
        }
        return find(call, request.keyType(), request.key())
                .thenApply(found ->
                        response.setErrorCode(found.errorCode())
                                .setErrorMessage(found.errorMessage())
                                .setNodeId(found.nodeId())
                                .setHost(found.host())
                                .setPort(found.port()));
    }

    private static CompletableFuture<Coordinator> find(KafkaCall call, byte keyType, String key) {
        Coordinator answer =
                new Coordinator().setKey(key).setNodeId(-1).setPort(-1).setErrorMessage(null);
        if (keyType == TRANSACTION) {
            return described(
                            answer,
                            requireRightToWriter(call.caller(), key)
                                    .thenCompose(_ -> call.topology())
                                    .thenApply(topology -> topology.choose(key, 0)))
                    .thenApply(found ->
                            found.errorCode() == Errors.GROUP_AUTHORIZATION_FAILED.code()
                                    ? found.setErrorCode(
                                            Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code())
                                    : found);
        }
        if (keyType != GROUP) {
            return CompletableFuture.completedFuture(
                    answer.setErrorCode(Errors.INVALID_REQUEST.code())
                            .setErrorMessage(
                                    "Taffrail has only coordinators of groups and transactions"));
        }
        return described(
                answer,
                GatewayGroupQueries.summary(call.caller(), key)
                        .thenCompose(group ->
                                call.topology()
                                        .thenApply(topology -> coordinatorOf(group, topology))));
    }

    /** Leaves the refusal to the broker, whose rules may still await a restore (B25). */
    private static CompletableFuture<?> requireRightToWriter(GatewayCaller caller, String id) {
        return GatewayAccessCalls.has(
                        caller, Permission.onGroup(Operation.DESCRIBE, id).forTransactions())
                .thenCompose(isAllowed ->
                        isAllowed
                                ? CompletableFuture.completedFuture(null)
                                : caller.call(
                                        TransactionServiceGrpc.getDescribeWritersMethod(),
                                        DescribeWritersRequest.newBuilder()
                                                .setGroupId(id)
                                                .build()));
    }

    private static CompletableFuture<Coordinator> described(
            Coordinator answer, CompletableFuture<KafkaBrokerTopology.Node> chosen) {
        return chosen.handle((node, thrown) -> {
            if (thrown != null) {
                LogFailure failure = GatewayCallFailures.of(thrown);
                return answer.setErrorCode(
                                (GatewayCallFailures.passes(failure)
                                                ? Errors.COORDINATOR_NOT_AVAILABLE
                                                : KafkaErrors.ofGroup(failure))
                                        .code())
                        .setErrorMessage(failure.message());
            }

            return answer.setNodeId(node.id())
                    .setHost(node.address().host())
                    .setPort(node.address().port());
        });
    }

    private static KafkaBrokerTopology.Node coordinatorOf(
            GroupSummary group, KafkaBrokerTopology topology) {
        KafkaBrokerTopology.Node chosen = topology.coordinatorOf(group);
        if (!group.getLeaseHolder().isEmpty()
                && !group.getLeaseHandedOver()
                && !chosen.holds(group)
                && LOG_LINES.tryAcquire()) {
            LOG.info(
                    "a member of group {} waits for its coordinator {}, which it cannot use. Unless that has just stopped, give all brokers the same listeners, and let no group use both gateways and nodes",
                    PlainText.line(group.getGroupId()),
                    PlainText.line(group.getLeaseHolder()));
        }
        return chosen;
    }
}
