// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.taffrail.console.web.ConsoleRequestException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits sign-ins to the console: how many run at once, in total and from one IP address, and how
 * many from one address may fail in a minute. Without it, one visitor could keep all others from
 * signing in, and the brokers would slow down the console's address. Thread-safe.
 */
final class SignInLimit {
    private static final int FAILURES_A_MINUTE = 20;
    private static final int AT_ONCE = 8;
    private static final int AT_ONCE_OF_AN_ADDRESS = 2;
    private static final int ADDRESSES = 10_000;

    private final Multiset<InetAddress> running = HashMultiset.create();
    private final LoadingCache<InetAddress, AtomicInteger> failures =
            CacheBuilder.newBuilder()
                    .maximumSize(ADDRESSES)
                    .expireAfterWrite(Duration.ofMinutes(1))
                    .build(CacheLoader.from(() -> new AtomicInteger()));

    /** Counts an attempt, or throws a {@link ConsoleRequestException}. */
    synchronized void begin(InetAddress client) {
        if (failures.getUnchecked(client).get() >= FAILURES_A_MINUTE) {
            throw new ConsoleRequestException(
                    429,
                    "Too many attempts from %s have failed. Try again in a minute."
                            .formatted(client.getHostAddress()));
        }
        if (running.size() >= AT_ONCE || running.count(client) >= AT_ONCE_OF_AN_ADDRESS) {
            throw new ConsoleRequestException(
                    429, "Too many users are signing in. Try again in a moment.");
        }
        running.add(client);
    }

    synchronized void end(InetAddress client, boolean succeeded) {
        running.remove(client);
        if (!succeeded) {
            failures.getUnchecked(client).incrementAndGet();
        }
    }
}
