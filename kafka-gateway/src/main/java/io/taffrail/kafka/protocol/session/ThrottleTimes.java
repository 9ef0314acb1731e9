// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import java.lang.reflect.Method;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Sets {@code throttle_time_ms}, the field of Kafka's responses that tells a client how long its
 * connection pauses (KIP-219). It also says which requests are exempt, because a pause after them
 * could end a group session or a sign-in.
 */
final class ThrottleTimes {
    /** After these a pause could end a session, or the sign-in. */
    private static final Set<ApiKeys> EXEMPT =
            Set.of(
                    ApiKeys.API_VERSIONS,
                    ApiKeys.SASL_HANDSHAKE,
                    ApiKeys.SASL_AUTHENTICATE,
                    ApiKeys.JOIN_GROUP,
                    ApiKeys.SYNC_GROUP,
                    ApiKeys.HEARTBEAT,
                    ApiKeys.CONSUMER_GROUP_HEARTBEAT);

    private ThrottleTimes() {}

    static boolean applyTo(ApiKeys key) {
        return !EXEMPT.contains(key);
    }

    /**
     * Sets the field if this version has it. Kafka's generated classes share no interface for it.
     */
    static void set(ApiMessage response, ApiKeys key, short version, int timeMs) {
        if (key.messageType.responseSchemas()[version].get("throttle_time_ms") == null) {
            return;
        }
        try {
            Method setter = response.getClass().getMethod("setThrottleTimeMs", int.class);
            setter.invoke(response, timeMs);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(key + " has no throttle time", e);
        }
    }
}
