// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.client.ProducerSettings;
import io.taffrail.model.batch.RecordHeader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warnings about input that is probably a mistake, but with which released programs run.
 * Thread-safe.
 */
public final class Doubts {
    public static final String DELIVER_AT = "taffrail-deliver-at";

    /** Messages that were logged. They contain no values, so there are few. */
    public static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

    private static final List<String> VARIABLES =
            List.of(
                    "TAFFRAIL_BOOTSTRAP",
                    "TAFFRAIL_PROFILE",
                    "TAFFRAIL_CLIENT_CONFIG",
                    "TAFFRAIL_CLIENT_RACK",
                    "TAFFRAIL_CLIENT_TLS_CA",
                    "TAFFRAIL_CLIENT_TLS_CERT",
                    "TAFFRAIL_CLIENT_TLS_KEY",
                    "TAFFRAIL_CLIENT_TOKEN_FILE");

    /** Names like those of a client's variables, except the ones that Kubernetes sets. */
    private static final Pattern SIMILAR =
            Pattern.compile("TAFFRAIL_(CLIENT|BOOT|PROF)(?!.*_(PORT|SERVICE)).*");

    private static final Pattern DUE_TIME = Pattern.compile("0|[1-9][0-9]{11,13}");

    /** Logger that the command line leaves on. */
    private static final Logger ENVIRONMENT =
            LoggerFactory.getLogger("io.taffrail.client.health.environment");

    private Doubts() {}

    /** Logs a mistake once in a process, because a program may repeat it with each record. */
    public static void warn(String message, Object... values) {
        if (!WARNED.contains(message) && WARNED.add(message)) {
            HealthLog.LOG.warn(message, values);
        }
    }

    /** Accepts the years 1973 to 5138. The present is outside of them in any other unit. */
    public static boolean isUsualTime(long ms) {
        return ms >= 100_000_000_000L && ms < 100_000_000_000_000L;
    }

    public static void ofTime(String name, long ms) {
        if (ms != 0 && !isUsualTime(ms)) {
            warn(name + " is {}, which counts as milliseconds since 1970", ms);
        }
    }

    /** Checks a setting whose 0 a request cannot tell from one that is not set. */
    public static void ofZero(String name, long value) {
        if (value == 0) {
            warn(name + " is 0, which stands for the default: leave it out, or pass more");
        }
    }

    public static void ofHeader(RecordHeader header) {
        String name = String.valueOf(header.key());
        if (name.equals(DELIVER_AT)) {
            if (!DUE_TIME.matcher(StandardCharsets.UTF_8.decode(header.value())).matches()) {
                warn("the header {} is not in milliseconds since 1970: use withDeliverAt", name);
            }
        } else if (name.length() == DELIVER_AT.length()
                && name.replace('_', '-').equalsIgnoreCase(DELIVER_AT)) {
            warn("the header {} delays no task: use withDeliverAt", name);
        }
    }

    /** Checks pairs of settings. Their constructor cannot, because they are set one at a time. */
    public static void ofSettings(ProducerSettings settings) {
        if (settings.linger().compareTo(settings.deliveryTimeout()) >= 0) {
            warn("linger is not below deliveryTimeout, so records can fail unsent");
        }
        if (settings.batchBytes() > settings.maxBufferedBytes()
                && settings.batchBytes() != ProducerSettings.defaults().batchBytes()) {
            warn("batchBytes is above maxBufferedBytes, so no batch reaches that size");
        }
    }

    public static void ofVariables(Set<String> names) {
        List<String> misspelt =
                names.stream()
                        .filter(SIMILAR.asMatchPredicate())
                        .filter(name -> !VARIABLES.contains(name))
                        .toList();
        if (!misspelt.isEmpty()) {
            ENVIRONMENT.warn(
                    "the variables {} are ignored: clients read only {}", misspelt, VARIABLES);
        }
    }
}
