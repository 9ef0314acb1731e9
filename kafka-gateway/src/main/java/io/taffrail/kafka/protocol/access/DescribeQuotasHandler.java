// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.v1.AccessListing;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;

/**
 * DescribeClientQuotas: the two byte rates of users. The quota of * is that of the default user.
 */
public final class DescribeQuotasHandler {
    private DescribeQuotasHandler() {}

    public static CompletableFuture<DescribeClientQuotasResponseData> answer(
            DescribeClientQuotasRequestData request, KafkaCall call) {
        DescribeClientQuotasResponseData response = new DescribeClientQuotasResponseData();
        String user =
                request.components().size() == 1 ? request.components().getFirst().match() : null;
        return GatewayAccessCalls.describe(
                        call.caller(),
                        AccessListing.ACCESS_LISTING_QUOTAS,
                        KafkaUsers.filterFor(user),
                        "")
                .thenApply(all ->
                        response.setErrorMessage(null)
                                .setEntries(
                                        all.getQuotasList().stream()
                                                .map(AccessTranslator::toModel)
                                                .filter(quota -> matches(request, nameOf(quota)))
                                                .map(DescribeQuotasHandler::entry)
                                                .filter(entry -> !entry.values().isEmpty())
                                                .toList()))
                .exceptionally(thrown -> {
                    KafkaAdminOutcome outcome = KafkaAdminOutcome.ofFailure(thrown);
                    return response.setErrorCode(outcome.code())
                            .setErrorMessage(outcome.message())
                            .setEntries(null);
                });
    }

    /** Returns null for the default user. */
    private static String nameOf(Quota quota) {
        return quota.principal().equals(NamePattern.ALL)
                ? null
                : KafkaUsers.nameOf(quota.principal());
    }

    private static boolean matches(DescribeClientQuotasRequestData request, String name) {
        return request.components().isEmpty()
                ? !request.strict()
                : request.components().stream().allMatch(part -> matches(part, name));
    }

    private static boolean matches(ComponentData part, String name) {
        return part.entityType().equals(ClientQuotaEntity.USER)
                && switch (part.matchType()) {
                    case DescribeClientQuotasRequest.MATCH_TYPE_EXACT ->
                            name != null && name.equals(part.match());
                    case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT -> name == null;
                    default -> true;
                };
    }

    private static EntryData entry(Quota quota) {
        return new EntryData()
                .setEntity(
                        List.of(
                                new EntityData()
                                        .setEntityType(ClientQuotaEntity.USER)
                                        .setEntityName(nameOf(quota))))
                .setValues(
                        Stream.of(
                                        new ValueData()
                                                .setKey(QuotaChange.PRODUCER)
                                                .setValue((double) quota.bytesIn()),
                                        new ValueData()
                                                .setKey(QuotaChange.CONSUMER)
                                                .setValue((double) quota.bytesOut()))
                                .filter(rate -> rate.value() > 0)
                                .toList());
    }
}
