// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the Kafka connections that have signed in with a password or a token, and regularly asks
 * the cluster whether their tokens (here called keys) are still valid. It closes a connection if
 * its user has changed (U3), or if a user has taken the name in its token (U7). The brokers end the
 * calls of such a connection by themselves, but an idle connection has none. Thread-safe.
 */
public final class SignedInUsers {
    /** Time between two calls of {@link #review}. */
    public static final Duration INTERVAL = Duration.ofMillis(500);

    /** Limit for the cost. With more keys, they take turns. */
    private static final int KEYS_IN_A_REVIEW = 100;

    /** Sessions by their user's key, of which the next to review is first. */
    private final Map<String, Set<KafkaSession>> sessions = new LinkedHashMap<>();

    private final Set<String> asking = ConcurrentHashMap.newKeySet();

    synchronized void add(String key, KafkaSession session) {
        sessions.computeIfAbsent(key, first -> new HashSet<>()).add(session);
    }

    synchronized void remove(String key, KafkaSession session) {
        sessions.computeIfPresent(
                key, (same, all) -> all.remove(session) && all.isEmpty() ? null : all);
    }

    public synchronized void review() {
        for (String key : sessions.keySet().stream().limit(KEYS_IN_A_REVIEW).toList()) {
            Set<KafkaSession> all = sessions.remove(key);
            sessions.put(key, all);
            if (asking.add(key)) {
                KafkaSession any = all.iterator().next();
                any.thread().execute(() -> ask(key, any));
            }
        }
    }

    private void ask(String key, KafkaSession session) {
        if (!session.hasIdentity()) {
            asking.remove(key);
            return; // its token has expired, and it may send a new one
        }
        var _ =
                session.caller()
                        .checkKey(key)
                        .whenComplete((valid, thrown) -> {
                            asking.remove(key);
                            if (thrown != null) {
                                onRefusal(key, GatewayCallFailures.of(thrown));
                            }
                        });
    }

    private void onRefusal(String key, LogFailure why) {
        if (why.error() == LogError.BAD_CREDENTIALS
                && !why.metadata().containsKey("token_expired_at")) {
            sessionsOf(key).forEach(each -> each.end(why.message()));
        }
    }

    private synchronized List<KafkaSession> sessionsOf(String key) {
        return List.copyOf(sessions.getOrDefault(key, Set.of()));
    }
}
