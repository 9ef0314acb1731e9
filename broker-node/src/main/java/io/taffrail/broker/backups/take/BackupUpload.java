// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupLog;
import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.api.internal.v1.PrepareRequest;
import io.taffrail.broker.replication.tier.TierEnvironment;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.tier.backup.BackupObjectKeys;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.RecoveryPointVerifier;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Copies all logs that this broker leads to the object store, in one attempt to take a recovery
 * point (B4). One task at a time reads the next object from the logs, while other tasks upload the
 * earlier ones. Belongs to the timer's thread, but any thread may end it.
 */
final class BackupUpload {
    /** Size from which a piece has its own object. */
    private static final int OWN_BYTES = 1 << 20;

    private static final int MAX_UPLOADS = 3;

    /**
     * Pause that spreads the copy, so that it does not delay producers. It allows about 60 MB/s.
     */
    private static final long PAUSE_NANOS_PER_BYTE = 16;

    /** Time after which a copy goes at full speed, because it must keep up with the producers. */
    private static final Duration PAUSES_FOR = Duration.ofSeconds(20);

    /** Copies of the attempts since the last commit (B7). Thread-safe. */
    record Unfinished(Map<TopicPartition, LogBackup> copies) {}

    private record Sealed(BackupObjectBuffer object, ObjectContent content) {}

    private record Key(ByteString topicId, int partition) {}

    private final BackupEnvironment environment;
    private final TierEnvironment node;
    private final PrepareRequest request;
    private final List<LogBackup.Noted> logs;
    private final Unfinished unfinished;
    private final CompletableFuture<List<BackupLog>> result = new CompletableFuture<>();
    private final long startNanos;
    private final int maxUploads;
    private boolean isReading;
    private boolean hasReadAll;
    private int uploads;

    // Used by the task that reads
    private final Map<Key, BackupLog> previous = new HashMap<>();
    private final List<LogBackup.Noted> order = new ArrayList<>();
    private final Map<LogBackup.Noted, LogBackup> copies = new HashMap<>();
    private BackupPlan.Unfit unfit;
    private int finished;
    private int counter;
    private long unpausedBytes;
    private BackupObjectBuffer shared; // null if no small piece waits

    BackupUpload(
            BackupEnvironment environment,
            PrepareRequest request,
            List<LogBackup.Noted> logs,
            Unfinished unfinished) {
        this.environment = environment;
        this.node = environment.node();
        this.request = request;
        this.logs = logs;
        this.unfinished = unfinished;
        this.startNanos = node.clock().nanoTime();
        // Two objects are being read: a large piece, and the one for small pieces.
        this.maxUploads =
                (int)
                        Math.max(
                                1,
                                Math.min(
                                        MAX_UPLOADS,
                                        environment.memoryBytes() / BackupStore.OBJECT_BYTES - 2));
    }

    /** Completes with the copies, in the order of the logs. Failing it ends the work. */
    CompletableFuture<List<BackupLog>> start() {
        then(environment.retrying(node.uploaders(), this::loadPrevious), found -> unfit = found);
        return result;
    }

    private <T> void then(CompletableFuture<T> work, Consumer<T> done) {
        var _ =
                work.thenAccept(done)
                        .thenRun(this::step)
                        .exceptionally(thrown -> {
                            result.completeExceptionally(thrown);
                            return null;
                        });
    }

    private BackupPlan.Unfit loadPrevious() throws StoreException {
        Optional<BackupIndex> index =
                request.hasPrevious() && !request.getFull()
                        ? environment
                                .store()
                                .intactIndex(BackupTranslator.toModel(request.getPrevious()))
                        : Optional.empty();
        for (RecoveryPointVerifier.Part part :
                RecoveryPointVerifier.Part.of(
                        index.map(BackupIndex::getTopicsList).orElse(List.of()))) {
            previous.put(new Key(part.topic().getTopicId(), part.number()), part.stored().getLog());
        }
        // Small logs come first, so that a large one does not keep them pinned.
        Map<LogBackup.Noted, Long> sizes = Maps.toMap(logs, LogBackup.Noted::bytes);
        order.addAll(logs);
        order.sort(Comparator.comparing(sizes::get));
        return new BackupPlan.Unfit(
                Set.copyOf(request.getMissingList()),
                index.map(BackupPlan::sparseIn).orElse(Set.of()),
                BackupPlan.sharedUntilMs(
                        hasLostTopic(), environment.settings().retention(), node.clock().wallMs()));
    }

    /** Returns whether an earlier attempt has copied a topic that is now deleted or excluded. */
    private boolean hasLostTopic() {
        MetadataImage image = environment.image();
        return Stream.concat(
                        previous.keySet().stream()
                                .map(key -> TopicIdTranslator.toModel(key.topicId)),
                        unfinished.copies.keySet().stream().map(TopicPartition::topicId))
                .distinct()
                .anyMatch(id ->
                        image.topic(id)
                                .filter(topic -> TopicDefaults.isBackedUp(topic.topic().configs()))
                                .isEmpty());
    }

    private void step() {
        if (hasReadAll && uploads == 0) {
            result.complete(logs.stream().map(copies::get).map(LogBackup::result).toList());
        } else if (!hasReadAll && !isReading && uploads < maxUploads && !result.isDone()) {
            isReading = true;
            then(environment.retrying(node.blocking(), this::readObject), this::onRead);
        }
    }

    private void onRead(Optional<Sealed> read) {
        isReading = false;
        hasReadAll = read.isEmpty();
        read.ifPresent(full -> {
            uploads++;
            then(environment.retrying(node.uploaders(), () -> put(full)), stored -> uploads--);
        });
    }

    private BackupObjectBuffer put(Sealed full) throws IOException {
        if (result.isDone()) {
            throw new IOException("the attempt has ended");
        }
        environment
                .store()
                .store()
                .put(
                        new BackupObjectKeys(environment.clusterId()).of(full.object.name()),
                        full.content);
        full.object.onStored();
        return full.object;
    }

    /** Returns the next object, or empty after the last one. Blocks. */
    private Optional<Sealed> readObject() throws IOException {
        while (finished < logs.size() && !result.isDone()) {
            LogBackup copy = copies.computeIfAbsent(order.get(finished), this::begin);
            Optional<LogBackup.Cut> cut = copy.next(this::pause);
            if (cut.isEmpty()) {
                order.get(finished++).pin().close();
            } else if (cut.get().piece().getBytes() >= OWN_BYTES) {
                BackupObjectBuffer own = newObject();
                copy.place(cut.get(), own);
                return Optional.of(new Sealed(own, own.seal()));
            } else {
                shared = shared == null ? newObject() : shared;
                copy.place(cut.get(), shared);
                if (shared.bytes() > BackupStore.OBJECT_BYTES - OWN_BYTES) {
                    break;
                }
            }
        }
        Optional<Sealed> full =
                Optional.ofNullable(shared).map(object -> new Sealed(object, object.seal()));
        shared = null;
        return full;
    }

    private LogBackup begin(LogBackup.Noted noted) {
        TopicPartition partition = noted.log().partition();
        BackupLog committed =
                previous.getOrDefault(
                        new Key(
                                TopicIdTranslator.toProto(partition.topicId()),
                                partition.partition()),
                        BackupLog.getDefaultInstance());
        BackupPlan.Earlier earlier =
                Optional.ofNullable(unfinished.copies.get(partition))
                        .map(LogBackup::stored)
                        .orElseGet(() -> new BackupPlan.Earlier(committed.getPiecesList(), 0));
        LogBackup copy =
                new LogBackup(noted, earlier, unfit, environment.plan(), node.clock().wallMs());

        unfinished.copies.put(partition, copy);
        return copy;
    }

    private BackupObjectBuffer newObject() {
        return new BackupObjectBuffer(
                BackupObjectName.newBuilder()
                        .setAttempt(request.getAttempt())
                        .setBrokerId(node.brokerId())
                        .setCounter(counter++)
                        .build());
    }

    private void pause(int bytes) {
        unpausedBytes += bytes;
        if (unpausedBytes >= OWN_BYTES / 8
                && node.clock().nanoTime() - startNanos < PAUSES_FOR.toNanos()) {
            LockSupport.parkNanos(unpausedBytes * PAUSE_NANOS_PER_BYTE);
            unpausedBytes = 0;
        }
    }
}
