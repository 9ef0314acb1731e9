// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Marker;

/**
 * Filter that lets gRPC's warning about a host name without an address pass once a minute. A pod
 * has no address while it is replaced, and each attempt to reach it would log a line. Thread-safe.
 */
final class FailedLookupFilter extends TurboFilter {
    private static final Pattern WARNING = Pattern.compile("\\((.*)\\)] Failed to resolve name");

    private final Cache<String, Boolean> reported =
            CacheBuilder.newBuilder()
                    .expireAfterWrite(Duration.ofMinutes(1))
                    .maximumSize(1_000)
                    .build();

    @Override
    public FilterReply decide(
            Marker marker,
            Logger logger,
            Level level,
            String message,
            Object[] arguments,
            Throwable thrown) {
        // Ratis has a copy of gRPC in another package.
        if (message == null || !logger.getName().endsWith("io.grpc.internal.ManagedChannelImpl")) {
            return FilterReply.NEUTRAL;
        }
        Matcher warning = WARNING.matcher(message);
        boolean isRepeated =
                warning.find() && reported.asMap().putIfAbsent(warning.group(1), true) != null;
        return isRepeated ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}
