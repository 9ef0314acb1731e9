// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.internal.v1.ShareResult;
import io.taffrail.broker.coordinator.state.Decision;
import io.taffrail.broker.coordinator.state.Event;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterShare;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.broker.transactions.parts.ShareLeaders;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Markers that a coordinator sends until their leaders have committed them (T7). Belongs to the
 * coordinators' thread.
 */
final class PendingMarkers {
    private static final Logger LOG = LoggerFactory.getLogger(PendingMarkers.class);
    private static final long RETRY_MS = 300;

    private final CoordinatorEnvironment environment;
    private final List<WriterShare> confirmed = new ArrayList<>();
    private final List<WriterShare> failed = new ArrayList<>();
    private long retryMs;

    PendingMarkers(CoordinatorEnvironment environment) {
        this.environment = environment;
    }

    /** Returns the shares that a new coordinator finds. */
    static List<WriterShare> of(WriterTable writers) {
        List<WriterShare> shares = new ArrayList<>();
        writers.all()
                .forEach((id, writer) ->
                        writer.unmarked().forEach(share -> shares.add(new WriterShare(id, share))));
        return shares;
    }

    /** Returns the shares that a decision commits. */
    static List<WriterShare> addedBy(Decision decision, WriterTable before) {
        List<WriterShare> shares = new ArrayList<>();
        for (GroupRecord record : decision.records()) {
            if (record instanceof GroupRecord.OfWriter writer && writer.value().isPresent()) {
                int firstNew =
                        before.find(writer.writerId()).map(WriterEntry::committedCount).orElse(0);
                writer.value().get().unmarked().stream()
                        .filter(share -> share.number() >= firstNew)
                        .forEach(share -> shares.add(new WriterShare(writer.writerId(), share)));
            }
        }
        return shares;
    }

    /** Sends markers. Their decision must be committed. */
    void send(List<WriterShare> shares) {
        List<CompletableFuture<ShareResult>> results =
                environment.shares().ask(shares.stream().map(ShareLeaders::marker).toList());
        for (int i = 0; i < shares.size(); i++) {
            WriterShare share = shares.get(i);
            var _ =
                    results.get(i)
                            .thenAcceptAsync(result -> onResult(share, result), environment::run);
        }
    }

    private void onResult(WriterShare share, ShareResult result) {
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
        Set<WriterShare> needed = new HashSet<>(of(writers));
        List<WriterShare> again = failed.stream().filter(needed::contains).toList();
        failed.clear();
        send(again);
    }

    /**
     * Returns the confirmations since the last call. They wait for the next decision, so that a
     * busy writer causes one write for each transaction.
     */
    Optional<Event> takeConfirmed() {
        if (confirmed.isEmpty()) {
            return Optional.empty();
        }
        Event marked = new Event.Marked(List.copyOf(confirmed));
        confirmed.clear();
        return Optional.of(marked);
    }
}
