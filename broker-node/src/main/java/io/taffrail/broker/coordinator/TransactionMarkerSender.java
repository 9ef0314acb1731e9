// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.internal.v1.ShareResult;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.broker.transactions.parts.TransactionPartRouter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the markers of a coordinator's committed transactions to the partitions' leaders, and
 * repeats each until its leader has committed it (T7). Belongs to the coordinators' thread.
 */
final class TransactionMarkerSender {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionMarkerSender.class);
    private static final long RETRY_MS = 300;

    private final CoordinatorEnvironment environment;
    private final List<WriterTransactionPart> confirmed = new ArrayList<>();
    private final List<WriterTransactionPart> failed = new ArrayList<>();
    private long retryMs;

    TransactionMarkerSender(CoordinatorEnvironment environment) {
        this.environment = environment;
    }

    /** Returns the shares that a new coordinator finds. */
    static List<WriterTransactionPart> of(WriterTable writers) {
        List<WriterTransactionPart> shares = new ArrayList<>();
        writers.all()
                .forEach((id, writer) ->
                        writer.unmarked()
                                .forEach(
                                        share -> shares.add(new WriterTransactionPart(id, share))));
        return shares;
    }

    /** Returns the shares that a decision commits. */
    static List<WriterTransactionPart> addedBy(CoordinatorResult decision, WriterTable before) {
        List<WriterTransactionPart> shares = new ArrayList<>();
        for (GroupRecord record : decision.records()) {
            if (record instanceof GroupRecord.OfWriter writer && writer.value().isPresent()) {
                int firstNew =
                        before.find(writer.writerId()).map(WriterEntry::committedCount).orElse(0);
                writer.value().get().unmarked().stream()
                        .filter(share -> share.number() >= firstNew)
                        .forEach(share ->
                                shares.add(new WriterTransactionPart(writer.writerId(), share)));
            }
        }
        return shares;
    }

    /** Sends markers. Their decision must be committed. */
    void send(List<WriterTransactionPart> shares) {
        List<CompletableFuture<ShareResult>> results =
                environment
                        .shares()
                        .ask(shares.stream().map(TransactionPartRouter::marker).toList());
        for (int i = 0; i < shares.size(); i++) {
            WriterTransactionPart share = shares.get(i);
            var _ =
                    results.get(i)
                            .thenAcceptAsync(result -> onResult(share, result), environment::run);
        }
    }

    private void onResult(WriterTransactionPart share, ShareResult result) {
        if (result.hasError()) {
            LOG.debug(
                    "the marker of {} will be sent again: {}",
                    share,
                    result.getError().getMessage());
        }
        (result.hasError() ? failed : confirmed).add(share);
    }

    /** Sends the failed markers again, unless their topics were deleted. */
    void tick(WriterTable writers, long nowMs) {
        if (failed.isEmpty() || nowMs < retryMs) {
            return;
        }
        retryMs = nowMs + RETRY_MS;
        Set<WriterTransactionPart> needed = new HashSet<>(of(writers));
        List<WriterTransactionPart> again = failed.stream().filter(needed::contains).toList();
        failed.clear();
        send(again);
    }

    /**
     * Returns the confirmations since the last call. They wait for the next decision, so that a
     * busy writer causes one write for each transaction.
     */
    Optional<CoordinatorEvent> takeConfirmed() {
        if (confirmed.isEmpty()) {
            return Optional.empty();
        }
        CoordinatorEvent marked = new CoordinatorEvent.Marked(List.copyOf(confirmed));
        confirmed.clear();
        return Optional.of(marked);
    }
}
