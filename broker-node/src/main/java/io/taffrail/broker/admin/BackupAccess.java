// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin;

import io.taffrail.api.internal.v1.TakePointRequest;
import io.taffrail.broker.memory.MemoryPlan;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Backups of this broker, for the methods that list, take and restore recovery points.
 *
 * @param isScheduled whether the broker has an interval for backups
 * @param takePoint takes a point within a time, or fails with the refusal for the client
 */
public record BackupAccess(
        MemoryPlan memory,
        boolean isScheduled,
        BiFunction<TakePointRequest, Duration, CompletableFuture<BackupPoint>> takePoint) {}
