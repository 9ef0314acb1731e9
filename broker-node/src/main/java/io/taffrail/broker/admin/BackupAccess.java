// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin;

import io.taffrail.api.internal.v1.TakePointRequest;
import io.taffrail.broker.memory.MemoryPlan;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Backups of this broker, for the methods that list, take and restore recovery points.
 *
 * @param interval time between two points, if the broker takes them regularly
 * @param takePoint takes a point within a time, or fails with the refusal for the client
 */
public record BackupAccess(
        MemoryPlan memory,
        Optional<Duration> interval,
        BiFunction<TakePointRequest, Duration, CompletableFuture<BackupPoint>> takePoint) {}
