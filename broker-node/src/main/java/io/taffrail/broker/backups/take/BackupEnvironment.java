// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.AdministerTiers;
import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.broker.replication.tier.BrokerTiers;
import io.taffrail.broker.replication.tier.TierEnvironment;
import io.taffrail.model.Backoff;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.store.StoreException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Gives the backup code the broker's services and settings. It also says which broker takes the
 * backups, retries work while the object store is unavailable, and sends backup commands to the
 * controllers.
 *
 * @param memoryBytes heap for records on their way to the store, and as much for the way back
 * @param ids returns random ids
 */
public record BackupEnvironment(
        TierEnvironment node,
        BrokerTiers tiers,
        BackupSettings settings,
        BackupPlan plan,
        long memoryBytes,
        Supplier<UUID> ids) {
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));
    private static final int ATTEMPTS = 8;

    public BackupStore store() {
        return tiers.backupStore();
    }

    UUID clusterId() {
        return UUID.fromString(node.cluster().clusterId());
    }

    /** Throws a refusal if a copy of this cluster writes to the store. Blocks. */
    void requireOnlyWriter() throws StoreException {
        store().requireOnlyWriter(clusterId(), () -> image().tiers().backups().attempt().number());
    }

    public MetadataImage image() {
        return node.cluster().image();
    }

    /** Returns the broker that takes the points: the live one with the lowest id (B1). */
    public static Optional<BrokerEntry> runnerIn(MetadataImage image) {
        return image.brokers().stream().filter(BrokerEntry::active).findFirst();
    }

    public boolean isRunnerIn(MetadataImage image) {
        return runnerIn(image).filter(broker -> broker.brokerId() == node.brokerId()).isPresent();
    }

    /**
     * Does work that blocks, and repeats it while the store is unavailable. Completes on the
     * timer's thread.
     */
    public <T> CompletableFuture<T> retrying(Executor threads, TierEnvironment.Work<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        attempt(threads, work, result, 1);
        return result;
    }

    private <T> void attempt(
            Executor threads,
            TierEnvironment.Work<T> work,
            CompletableFuture<T> result,
            int number) {
        node.run(
                threads,
                work,
                result::complete,
                failure -> {
                    if (number < ATTEMPTS
                            && failure instanceof StoreException known
                            && known.kind() == StoreException.Kind.UNAVAILABLE) {
                        after(
                                BACKOFF.after(number),
                                () -> attempt(threads, work, result, number + 1));
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
    }

    public void after(Duration delay, Runnable task) {
        var _ = node.timer().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Completes when the controllers have applied a command, and this broker knows the result. */
    public CompletableFuture<AdministerResponse> send(BackupCommand.Builder command) {
        return node.controller()
                .administer(
                        AdministerRequest.newBuilder()
                                .setTier(
                                        AdministerTiers.newBuilder()
                                                .setCommand(
                                                        TierCommand.newBuilder()
                                                                .setBackup(command)))
                                .build(),
                        Duration.ofSeconds(10));
    }
}
