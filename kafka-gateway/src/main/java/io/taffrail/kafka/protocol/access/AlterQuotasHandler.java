// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Maps;
import io.taffrail.api.AccessTranslator;
import io.taffrail.api.v1.AccessListing;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.Quota;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData.EntryData;

/** AlterClientQuotas: changes the two byte rates of users. */
public final class AlterQuotasHandler {
    private AlterQuotasHandler() {}

    public static CompletableFuture<AlterClientQuotasResponseData> answer(
            AlterClientQuotasRequestData request, KafkaCall call) {
        return KafkaAdminOutcome.ofEnforcedChange(
                        call.caller(), GatewayAccessCalls::requireRightToSettings)
                .thenCompose(allowed ->
                        call.each(
                                request.entries(),
                                entry ->
                                        (allowed.isDone()
                                                        ? alter(call, entry, request.validateOnly())
                                                        : completedFuture(allowed))
                                                .thenApply(outcome -> result(entry, outcome))))
                .thenApply(new AlterClientQuotasResponseData()::setEntries);
    }

    private static CompletableFuture<KafkaAdminOutcome> alter(
            KafkaCall call, AlterClientQuotasRequestData.EntryData entry, boolean validateOnly) {
        String user = entry.entity().size() == 1 ? entry.entity().getFirst().entityName() : null;
        return GatewayAccessCalls.describe(
                        call.caller(),
                        AccessListing.ACCESS_LISTING_QUOTAS,
                        KafkaUsers.filterFor(user),
                        "")
                .thenCompose(all -> {
                    List<Quota> present =
                            all.getQuotasList().stream().map(AccessTranslator::toModel).toList();
                    Optional<Quota> wanted;
                    try {
                        wanted =
                                QuotaChange.decide(
                                        entry, Maps.uniqueIndex(present, Quota::principal));
                    } catch (IllegalArgumentException e) {
                        return completedFuture(KafkaAdminOutcome.invalid(e.getMessage()));
                    }
                    return wanted.isEmpty() || validateOnly
                            ? completedFuture(KafkaAdminOutcome.DONE)
                            : KafkaAdminOutcome.of(
                                    GatewayAccessCalls.alter(
                                            call.caller(), AccessChange.set(wanted.get())));
                })
                .exceptionally(KafkaAdminOutcome::ofFailure);
    }

    private static EntryData result(
            AlterClientQuotasRequestData.EntryData entry, KafkaAdminOutcome outcome) {
        return new EntryData()
                .setErrorCode(outcome.code())
                .setErrorMessage(outcome.message())
                .setEntity(
                        entry.entity().stream()
                                .map(each ->
                                        new EntityData()
                                                .setEntityType(each.entityType())
                                                .setEntityName(each.entityName()))
                                .toList());
    }
}
