// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.grpc.ServerServiceDefinition;
import io.taffrail.api.HealthKind;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.DescribeStorageRequest;
import io.taffrail.api.internal.v1.DescribeStorageResponse;
import io.taffrail.api.internal.v1.LogDamage;
import io.taffrail.api.internal.v1.ProbeStoreRequest;
import io.taffrail.api.internal.v1.ProbeStoreResponse;
import io.taffrail.api.internal.v1.StorageServiceGrpc;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.api.v1.LostRange;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.TopicNames;
import io.taffrail.broker.backups.store.TierAccess;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.ReplicaCompaction;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.replication.api.SalvageResult;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.logstore.LogSalvage;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.journal.JournalStatus;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.model.TopicId;
import io.taffrail.tier.bucket.StoreMarker;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Serves StorageService, which reports this broker's part of the cluster's health: the state of its
 * journal, its damaged logs, failed compactions, problems with the object store, and other notices.
 * On request, it also tests whether this broker can use the object store. Thread-safe. Never waits
 * for the disk.
 */
public final class StorageMethod {
    public static final int MAX_PARTITIONS = 500;
    private static final int MAX_RANGES = 10;

    private final int brokerId;
    private final Supplier<JournalStatus> journal;
    private final ReplicaSupervisor replicas;
    private final Supplier<List<ReplicaCompaction.Failure>> compactionFailures;
    private final Supplier<List<HealthProblem>> storeProblems;
    private final Supplier<List<HealthProblem>> queueNotices;
    private final Supplier<List<HealthProblem>> otherNotices;
    private final BooleanSupplier isDiskShort;
    private final ObjectStore store;
    private final Executor storeThreads;

    public StorageMethod(
            int brokerId,
            Supplier<JournalStatus> journal,
            ReplicaSupervisor replicas,
            Supplier<List<ReplicaCompaction.Failure>> compactionFailures,
            Supplier<List<HealthProblem>> storeProblems,
            Supplier<List<HealthProblem>> queueNotices,
            Supplier<List<HealthProblem>> otherNotices,
            BooleanSupplier isDiskShort,
            ObjectStore store,
            Executor storeThreads) {
        this.brokerId = brokerId;
        this.journal = journal;
        this.replicas = replicas;
        this.compactionFailures = compactionFailures;
        this.storeProblems = storeProblems;
        this.queueNotices = queueNotices;
        this.otherNotices = otherNotices;
        this.isDiskShort = isDiskShort;
        this.store = store;
        this.storeThreads = storeThreads;
    }

    public ServerServiceDefinition service() {
        return MethodDefinitions.service(
                StorageServiceGrpc.getServiceDescriptor(),
                List.of(
                        MethodDefinitions.unary(
                                StorageServiceGrpc.getDescribeStorageMethod(),
                                request -> CompletableFuture.completedFuture(describe(request))),
                        MethodDefinitions.unary(
                                StorageServiceGrpc.getProbeStoreMethod(), this::probe)));
    }

    /**
     * Returns reports that ask this object about this broker, and other brokers about themselves.
     */
    public StorageReports reports(RequestForwarder forwarding) {
        return (broker, request) -> {
            if (broker.brokerId() == brokerId) {
                return CompletableFuture.completedFuture(Optional.of(describe(request)));
            }
            if (broker.fenced() || broker.apiAddress().isEmpty()) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            return forwarding.askBroker(
                    StorageServiceGrpc.getDescribeStorageMethod(),
                    request,
                    CallDeadline.part(50, Duration.ofSeconds(1)),
                    broker.apiAddress().get());
        };
    }

    /**
     * Returns probes that ask this object about this broker, and other brokers about themselves.
     */
    public TierAccess.Probes probes(RequestForwarder forwarding) {
        return (broker, storeId, atMost) -> {
            ProbeStoreRequest request =
                    ProbeStoreRequest.newBuilder()
                            .setStoreId(TierTranslator.toProto(storeId))
                            .build();
            CompletableFuture<Optional<ProbeStoreResponse>> answer =
                    broker.brokerId() == brokerId
                            ? probe(request).thenApply(Optional::of)
                            : forwarding.askBroker(
                                    StorageServiceGrpc.getProbeStoreMethod(),
                                    request,
                                    atMost,
                                    broker.apiAddress().orElseThrow());
            return answer.thenApply(found ->
                    found.map(ProbeStoreResponse::getFailure)
                            .or(() ->
                                    Optional.of(
                                            "the broker or its store has not answered within %d s"
                                                    .formatted(atMost.toSeconds())))
                            .filter(failure -> !failure.isEmpty()));
        };
    }

    /** Returns the problems and notices that this broker contributes to the cluster's health. */
    public HealthVerdict health() {
        return ClusterHealthVerdict.ofBroker(describe(DescribeStorageRequest.getDefaultInstance()));
    }

    private CompletableFuture<ProbeStoreResponse> probe(ProbeStoreRequest request) {
        if (request.getStoreId().size() != TopicId.BYTES) {
            throw InvalidArgument.of("store_id", "must have 16 bytes");
        }
        UUID storeId = TierTranslator.toUuid(request.getStoreId());
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        StoreMarker.probe(store, storeId, brokerId);
                        return ProbeStoreResponse.getDefaultInstance();
                    } catch (StoreException e) {
                        return ProbeStoreResponse.newBuilder().setFailure(e.getMessage()).build();
                    }
                },
                storeThreads);
    }

    private DescribeStorageResponse describe(DescribeStorageRequest request) {
        InvalidArgument.unlessWithin(0, request.getPartitionsCount(), MAX_PARTITIONS, "partitions");
        DescribeStorageResponse.Builder response =
                DescribeStorageResponse.newBuilder()
                        .setDiskIsShort(isDiskShort.getAsBoolean())
                        .addAllTierProblems(storeProblems.get())
                        .addAllQueueNotices(queueNotices.get());
        HealthNotices.ofJournal(brokerId, journal.get().state())
                .ifPresent(response::setJournalNotice);
        compactionProblem().ifPresent(response::setCompactionProblem);
        response.addAllDiskNotices(otherNotices.get());
        for (PartitionRef partition : request.getPartitionsList()) {
            response.addLogs(
                    TopicNames.optionalId(partition.getTopicId(), "partitions")
                            .map(id -> describe(id, partition.getPartition()))
                            .orElse(LogDamage.getDefaultInstance()));
        }
        return response.build();
    }

    private Optional<HealthProblem> compactionProblem() {
        List<ReplicaCompaction.Failure> failures = compactionFailures.get();
        if (failures.isEmpty()) {
            return Optional.empty();
        }
        ReplicaCompaction.Failure first = failures.get(0);
        String others = failures.size() == 1 ? "" : " and " + (failures.size() - 1) + " more";
        return Optional.of(
                HealthKind.COMPACTION_FAILING.problem(
                        "broker " + brokerId + " cannot compact " + first.partition() + others,
                        first.reason() + ". " + first.remedy()));
    }

    private LogDamage describe(TopicId topicId, int partition) {
        List<DamagedRange> known =
                replicas.log(topicId, partition).map(PartitionLog::damage).orElse(List.of());
        LogDamage.Builder log =
                LogDamage.newBuilder()
                        .addAllDamaged(
                                limited(
                                        known.stream()
                                                .map(each ->
                                                        range(
                                                                each.fromOffset(),
                                                                each.endOffset(),
                                                                ""))));
        replicas.log(topicId, partition)
                .ifPresent(open -> log.setRecoveredEndOffset(open.recoveryReport().logEndOffset()));
        Optional<SalvageResult> salvage = replicas.lastSalvage(topicId, partition);
        if (salvage.isPresent()) {
            log.setSalvageEpoch(salvage.get().leaderEpoch())
                    .setFailure(salvage.get().failure().orElse(""))
                    .addAllRemoved(
                            limited(salvage.get().losses().stream().map(StorageMethod::range)));
        }
        return log.build();
    }

    private static LostRange range(LogSalvage.Loss loss) {
        return range(loss.fromOffset(), loss.endOffset(), loss.file().toString());
    }

    private static LostRange range(long from, long end, String kept) {
        return LostRange.newBuilder()
                .setFromOffset(from)
                .setEndOffset(end)
                .setKeptPath(kept)
                .build();
    }

    /**
     * Sorts ranges. If there are too many, the last one covers the rest, and names their folder.
     */
    static List<LostRange> limited(Stream<LostRange> ranges) {
        List<LostRange> all =
                ranges.distinct()
                        .sorted(Comparator.comparingLong(LostRange::getFromOffset))
                        .toList();
        if (all.size() <= MAX_RANGES) {
            return all;
        }
        LostRange last = all.get(MAX_RANGES - 1);
        List<LostRange> shown = new ArrayList<>(all.subList(0, MAX_RANGES - 1));
        shown.add(
                range(
                        last.getFromOffset(),
                        all.stream().mapToLong(LostRange::getEndOffset).max().orElseThrow(),
                        Path.of(last.getKeptPath()).resolveSibling("").toString()));
        return shown;
    }
}
