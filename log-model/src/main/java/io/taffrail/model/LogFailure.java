// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import static io.taffrail.model.Invariants.check;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Describes why a request failed: a {@code LogError}, with everything that clients receive about
 * it. It serves all errors of the API, not only those of a log. Immutable. {@code StatusTranslator}
 * in {@code grpc-api} converts it to a gRPC status and back.
 *
 * @param message text for people: what was expected and what was found
 * @param metadata values for keys from {@link LogError#metadataKeys()}, in order of insertion
 * @param field path of the invalid field in the request
 * @param retryDelay time to wait before a retry; present if and only if the error is retriable
 */
public record LogFailure(
        LogError error,
        String message,
        Map<String, String> metadata,
        Optional<String> field,
        Optional<Duration> retryDelay) {
    private static final Duration BACK_OFF = Duration.ofMillis(100);
    private static final Duration BACK_OFF_FROM_LIMITS = Duration.ofSeconds(1);

    public LogFailure {
        metadata = Collections.unmodifiableMap(new LinkedHashMap<>(metadata));
        for (String key : metadata.keySet()) {
            check(
                    error.metadataKeys().contains(key),
                    "%s has no metadata key '%s', only %s",
                    error,
                    key,
                    error.metadataKeys());
        }
        check(
                retryDelay.isPresent() == error.retriable(),
                "%s: retriable is %s, but the retry delay is %s",
                error,
                error.retriable(),
                retryDelay);
        check(
                retryDelay.filter(Duration::isNegative).isEmpty(),
                "%s: expected a retry delay that is not negative, found %s",
                error,
                retryDelay);
    }

    /** Returns a failure without metadata and with the default retry delay of its error. */
    public static LogFailure of(LogError error, String message) {
        return new LogFailure(error, message, Map.of(), Optional.empty(), usualRetryDelay(error));
    }

    /**
     * Returns a failure for a request that breaks a rule of the API.
     *
     * @param field path of the field in the request
     * @param message what is wrong with it; short, and without values from the client
     */
    public static LogFailure invalidArgument(String field, String message) {
        return of(LogError.INVALID_ARGUMENT, message).inField(field);
    }

    /** Returns whether the request itself is invalid, so that a retry cannot succeed. */
    public boolean isInvalidArgument() {
        return error.code() == LogError.CanonicalCode.INVALID_ARGUMENT;
    }

    /** Returns error, field and message on one line, for exceptions and logs. */
    public String summary() {
        return error + field.map(path -> " " + path).orElse("") + ": " + message;
    }

    /**
     * Returns a copy with one more entry of metadata.
     *
     * @throws io.taffrail.model.BrokenInvariantException if the error has no such key
     */
    public LogFailure with(String key, Object value) {
        Map<String, String> more = new LinkedHashMap<>(metadata);
        more.put(key, String.valueOf(value));
        return new LogFailure(error, message, more, field, retryDelay);
    }

    /** Returns a copy with one more entry of metadata: ids of nodes, separated by commas. */
    public LogFailure withIds(String key, Collection<Integer> ids) {
        return with(key, ids.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }

    /** Returns a copy that names the invalid field. */
    public LogFailure inField(String path) {
        return new LogFailure(error, message, metadata, Optional.of(path), retryDelay);
    }

    /**
     * Returns a copy with this retry delay instead of the default one.
     *
     * @throws io.taffrail.model.BrokenInvariantException if the error is not retriable
     */
    public LogFailure retryAfter(Duration delay) {
        return new LogFailure(error, message, metadata, field, Optional.of(delay));
    }

    /** Returns the default delay before a retry, or empty if the error is not retriable. */
    public static Optional<Duration> usualRetryDelay(LogError error) {
        if (!error.retriable()) {
            return Optional.empty();
        }
        if (error == LogError.RECONNECT) {
            return Optional.of(Duration.ZERO);
        }
        return Optional.of(
                error.code() == LogError.CanonicalCode.RESOURCE_EXHAUSTED
                        ? BACK_OFF_FROM_LIMITS
                        : BACK_OFF);
    }
}
