// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.model.HostPort;
import io.taffrail.model.config.KafkaListener;
import io.taffrail.model.config.KafkaListener.Protocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Defines the keys of the {@link ConfigTable} that configure the listeners for Kafka's clients, and
 * finds values that contradict each other.
 */
final class KafkaConfigKeys {
    private static final ConfigKey<Optional<HostPort>> LISTEN =
            new ConfigKey<>(
                    "kafka.listen",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "host:port, with an IPv6 address in brackets; not port 0",
                                    ListenerEntry::address)),
                    "",
                    "Address on which a broker accepts [Kafka's clients](../clients/kafka.md). If the node enforces TLS, they need it too, with a password, a token or a certificate. Empty: off.");
    private static final ConfigKey<Optional<HostPort>> ADVERTISED =
            new ConfigKey<>(
                    "kafka.advertised",
                    ConfigValueType.advertisedAddress(),
                    "",
                    "Address at which Kafka's clients reach `kafka.listen`. Empty: the same address, with the host of `api.advertised` in place of 0.0.0.0 or [::].");
    private static final ConfigKey<List<ListenerEntry>> LISTENERS =
            new ConfigKey<>(
                    "kafka.listeners",
                    ConfigValueType.withReason(
                            "empty, or NAME HOST:PORT, then optionally advertise=HOST:PORT and security=PROTOCOL; or several, separated by commas",
                            ListenerEntry::parseAll),
                    "",
                    "[Further addresses](kafka.md#listeners) for Kafka's clients, such as `outside 0.0.0.0:9094 advertise=a.example:9094`. Give all brokers the same names.");
    private static final ConfigKey<Boolean> CREATES_TOPICS =
            new ConfigKey<>(
                    "kafka.auto.create.topics",
                    ConfigValueType.flag(),
                    "false",
                    "Whether a topic is created with the cluster's defaults when a Kafka client asks for it.");

    static final ConfigSection SECTION =
            new ConfigSection(
                    "Kafka's protocol", List.of(LISTEN, ADVERTISED, LISTENERS, CREATES_TOPICS));

    private KafkaConfigKeys() {}

    static void findConflicts(ConfigValues values, List<String> problems) {
        if (!values.sound(
                        LISTEN, ADVERTISED, LISTENERS, CREATES_TOPICS, ConfigTable.INSECURE_LISTEN)
                || !AdvertisedApi.isSound(values)
                || !SecurityConfigKeys.hasSoundMode(values)) {
            return;
        }
        if (values.get(LISTEN).isEmpty() && values.get(ADVERTISED).isPresent()) {
            problems.add(values.describe(ADVERTISED) + ", which also needs kafka.listen");
        }
        List<KafkaListener> all = listeners(values);
        for (KafkaListener listener : all) {
            String which =
                    listener.name().isEmpty()
                            ? values.describe(LISTEN)
                            : "%s, with %s on %s"
                                    .formatted(
                                            values.describe(LISTENERS),
                                            listener.name(),
                                            listener.listen());
            mistakes(values, listener, all.subList(0, all.indexOf(listener)))
                    .forEach(mistake -> problems.add(which + mistake));
        }
    }

    private static List<String> mistakes(
            ConfigValues values, KafkaListener listener, List<KafkaListener> earlier) {
        List<String> mistakes = new ArrayList<>();
        if (HostAddressChecks.isWildcard(listener.advertised().host())) {
            mistakes.add(
                    ", to which clients cannot connect: "
                            + (listener.name().isEmpty()
                                    ? "set kafka.advertised"
                                    : "add advertise=HOST:PORT"));
        }
        boolean isOpen = listener.protocols().contains(Protocol.PLAINTEXT);
        if (isOpen && !SecurityConfigKeys.isOpen(values)) {
            mistakes.add(
                    ", whose clients could do everything, but this node enforces TLS: use security=sasl_plaintext in a network that is encrypted otherwise");
        } else if (isOpen && ConfigConflicts.isExposed(values, listener.listen())) {
            mistakes.add(ConfigConflicts.EXPOSED);
        } else if (!isOpen && !SecurityConfigKeys.hasCertificate(values)) {
            mistakes.add(
                    ", whose clients need an identity, but only a node with tls.certificate checks one: see docs/install/security.md");
        }
        if (earlier.stream()
                .anyMatch(other ->
                        ConfigConflicts.collide(other.listen(), listener.listen())
                                || other.advertised().equals(listener.advertised()))) {
            mistakes.add(": each listener needs its own port, and its own address to advertise");
        }
        return mistakes;
    }

    static Optional<KafkaConfig> assemble(ConfigValues values) {
        return Optional.of(listeners(values))
                .filter(all -> !all.isEmpty())
                .map(all -> new KafkaConfig(all, values.get(CREATES_TOPICS)));
    }

    private static List<KafkaListener> listeners(ConfigValues values) {
        Optional<ListenerEntry> main =
                values.get(LISTEN)
                        .map(listen ->
                                new ListenerEntry(
                                        "", listen, values.get(ADVERTISED), Optional.empty()));
        return Stream.concat(main.stream(), values.get(LISTENERS).stream())
                .map(entry ->
                        new KafkaListener(
                                entry.name(),
                                entry.listen(),
                                entry.advertised()
                                        .orElseGet(() -> advertised(values, entry.listen())),
                                entry.security()
                                        .map(Set::of)
                                        .orElseGet(() -> protocolsOfTheNode(values))))
                .toList();
    }

    /** Serves both until TLS is enforced, as the API does, so that clients can move one by one. */
    private static Set<Protocol> protocolsOfTheNode(ConfigValues values) {
        if (!SecurityConfigKeys.hasCertificate(values)) {
            return Set.of(Protocol.PLAINTEXT);
        }
        return SecurityConfigKeys.isOpen(values)
                ? Set.of(Protocol.PLAINTEXT, Protocol.SSL, Protocol.SASL_SSL)
                : Set.of(Protocol.SSL, Protocol.SASL_SSL);
    }

    private static HostPort advertised(ConfigValues values, HostPort listen) {
        HostPort host =
                HostAddressChecks.isWildcard(listen.host())
                        ? AdvertisedApi.of(values).orElse(listen)
                        : listen;
        return host.withPort(listen.port());
    }
}
