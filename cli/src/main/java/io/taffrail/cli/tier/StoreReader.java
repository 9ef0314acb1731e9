// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import io.taffrail.model.tier.BackupPoint;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.RecoveryPointReport;
import io.taffrail.tier.bucket.ParallelStoreRequests;
import io.taffrail.tier.bucket.PartitionCheck;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.bucket.PartitionSurvey;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.RetryingStore;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Lists and verifies the tiered topics and backups in an object store for a command, without a
 * cluster. Its methods block. For one thread.
 */
public final class StoreReader implements AutoCloseable {
    private static final int REQUESTS_AT_ONCE = 16;

    private final ObjectStore store;
    private final ExecutorService threads = Executors.newFixedThreadPool(REQUESTS_AT_ONCE);
    private final TierCatalog bucket;

    StoreReader(ObjectStore store) {
        this.store = RetryingStore.withBackoff(store);
        this.bucket = new TierCatalog(this.store, threads);
    }

    ObjectStore store() {
        return store;
    }

    public String location() {
        return store.location();
    }

    TierCatalog.Contents contents() throws StoreException {
        return await(bucket.contents());
    }

    StoredTopic describe(TierCatalog.Folder folder) throws StoreException {
        return await(bucket.describe(folder));
    }

    TierCatalog.Inventory describeAll(TierCatalog.Contents contents) throws StoreException {
        return await(bucket.describeAll(contents));
    }

    public <T> T readBackups(ParallelStoreRequests.Request<BackupStore, T> request)
            throws StoreException {
        return await(ParallelStoreRequests.call(backups(), request, threads));
    }

    private BackupStore backups() {
        return new BackupStore(
                store, (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 16));
    }

    /** Downloads and checks all objects of a recovery point. */
    public RecoveryPointReport check(BackupPoint point) throws StoreException {
        int downloads =
                (int)
                        Math.max(
                                1,
                                Math.min(
                                        REQUESTS_AT_ONCE,
                                        Runtime.getRuntime().maxMemory()
                                                / 4
                                                / BackupStore.OBJECT_BYTES));
        return await(
                readBackups(backups -> RecoveryPointReport.of(backups, point, threads, downloads)));
    }

    /** Downloads and checks all objects of a topic. */
    List<PartitionCheck.Result> check(StoredTopic topic) throws StoreException {
        return await(
                ParallelStoreRequests.map(topic.partitions(), each -> check(topic, each), threads));
    }

    /** Adds what only the listing shows: that a newer manifest is missing. */
    private PartitionCheck.Result check(StoredTopic topic, StoredTopic.Partition partition)
            throws StoreException {
        PartitionCheck.Result result =
                PartitionCheck.run(store, topic.tier(), partition.partition());
        if (!result.findings().isEmpty() || partition.loss().isEmpty()) {
            return result;
        }
        PartitionSurvey.Result now =
                PartitionSurvey.run(
                        new PartitionObjects(store, result.partition()),
                        topic.tier().lineageOf(result.partition()));
        return new PartitionCheck.Result(
                result.partition(),
                result.objects(),
                result.bytes(),
                now.loss().stream()
                        .map(loss -> new PartitionCheck.Finding(0, 0, loss.message()))
                        .toList());
    }

    private static <T> T await(CompletableFuture<T> result) throws StoreException {
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof StoreException failure) {
                throw new StoreException(
                        failure.kind(), withOptions(failure.getMessage()), failure);
            }
            throw e;
        }
    }

    /** Returns advice with the options of these commands in the place of a broker's settings. */
    private static String withOptions(String advice) {
        return advice.replace("tier.s3.ca.file", "--ca-file")
                .replace("tier.s3.endpoint", "--endpoint")
                .replace("tier.s3.region", "--region")
                .replace("tier.s3.addressing", "--addressing")
                .replace("tier.store", "the location");
    }

    @Override
    public void close() {
        threads.shutdownNow();
        store.close();
    }
}
