// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.MemberPrincipalDecisions;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets callers read the state of a {@link GroupCoordinator} without changing it, and wait until the
 * partitions have confirmed the markers of ended transactions. {@link #read} answers only once the
 * state that it saw is committed. Thread-safe.
 */
public final class GroupReads {
    private final CoordinatorLoop loop;
    private final CoordinatorEnvironment environment;
    private final Supplier<CoordinatorState> state;
    private final TransactionMarkerWaits markerWaits;

    GroupReads(
            CoordinatorLoop loop,
            CoordinatorEnvironment environment,
            Supplier<CoordinatorState> state,
            TransactionMarkerWaits markerWaits) {
        this.loop = loop;
        this.environment = environment;
        this.state = state;
        this.markerWaits = markerWaits;
    }

    /**
     * Returns whether a writer belongs to another principal. A client can find an id whose short
     * hash fits two (G17).
     */
    public boolean isForeignWriter(long writerId, Optional<String> principal) {
        return MemberPrincipalDecisions.differ(
                principal,
                state.get()
                        .table()
                        .writers()
                        .find(writerId)
                        .flatMap(writer -> writer.terms().principal()));
    }

    /** Returns the present writers, whose records may not be committed yet. */
    public WriterTable writers() {
        return state.get().table().writers();
    }

    /**
     * Returns a view of the state once everything in it is committed. Fails with a {@link
     * StatusRuntimeException} if that does not happen, or with the one that {@code view} throws.
     */
    public <T> CompletableFuture<T> read(Function<CoordinatorState, T> view) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        environment.run(() -> read(view, answer));
        return answer;
    }

    private <T> void read(Function<CoordinatorState, T> view, CompletableFuture<T> answer) {
        Consumer<LogFailure> fail =
                why -> answer.completeExceptionally(StatusTranslator.toException(why));
        if (loop.ended().isPresent()) {
            fail.accept(loop.ended().get());
            return;
        }
        CoordinatorState now = state.get();
        loop.answer(() -> complete(answer, () -> view.apply(now)), fail);
    }

    private static <T> void complete(CompletableFuture<T> answer, Supplier<T> view) {
        try {
            answer.complete(view.get());
        } catch (StatusRuntimeException e) {
            answer.completeExceptionally(e);
        }
    }

    /**
     * Completes when the partitions have confirmed the commits of a group's replaced writers. Fails
     * with a {@link StatusRuntimeException} if that takes too long.
     */
    public CompletableFuture<Void> awaitMarkers(String groupId) {
        return awaitMarkers(writers -> writers.unsettled(groupId));
    }

    /** Does the same for the last transaction of a staged writer (K5). */
    public CompletableFuture<Void> awaitMarkers(long writerId) {
        return awaitMarkers(writers ->
                writers.find(writerId).filter(writer -> !writer.isSettled()).isPresent()
                        ? List.of(writerId)
                        : List.of());
    }

    private CompletableFuture<Void> awaitMarkers(Function<WriterTable, List<Long>> unsettled) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        environment.run(() -> {
            markerWaits.add(unsettled.apply(state.get().table().writers()), loop.time().ms(), done);
            loop.ended().ifPresent(markerWaits::end);
        });
        return done;
    }
}
