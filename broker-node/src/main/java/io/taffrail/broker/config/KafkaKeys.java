// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.config;

import com.google.common.base.Preconditions;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;

/** Part of the {@link ConfigTable} about Kafka's protocol, with its conflicts. */
final class KafkaKeys {
    private static final ConfigKey<Optional<HostPort>> LISTEN =
            new ConfigKey<>(
                    "kafka.listen",
                    ValueType.orEmpty(
                            ValueType.withReason(
                                    "host:port, with an IPv6 address in brackets; not port 0",
                                    KafkaKeys::listener)),
                    "",
                    "Address on which a broker accepts [Kafka's clients](../clients/kafka.md). They need TLS and a token if the node enforces TLS. Empty: off.");
    private static final ConfigKey<Optional<HostPort>> ADVERTISED =
            new ConfigKey<>(
                    "kafka.advertised",
                    ValueType.advertisedAddress(),
                    "",
                    "Address at which Kafka's clients reach `kafka.listen`. Empty: the same address, with the host of `api.advertised` in place of 0.0.0.0 or [::].");
    private static final ConfigKey<Boolean> CREATES_TOPICS =
            new ConfigKey<>(
                    "kafka.auto.create.topics",
                    ValueType.flag(),
                    "false",
                    "Whether a topic is created with the cluster's defaults when a Kafka client asks for it.");

    static final ConfigSection SECTION =
            new ConfigSection("Kafka's protocol", List.of(LISTEN, ADVERTISED, CREATES_TOPICS));

    private KafkaKeys() {}

    private static HostPort listener(String text) {
        HostPort address = HostPort.parseListener(text);
        Preconditions.checkArgument(address.port() != 0);
        return address;
    }

    static void findConflicts(ConfigValues values, List<String> problems) {
        if (!values.sound(
                LISTEN,
                ADVERTISED,
                CREATES_TOPICS,
                ConfigTable.API_ADVERTISED,
                ConfigTable.INSECURE_LISTEN)) {
            return;
        }
        Optional<KafkaConfig> config = assemble(values);
        if (config.isEmpty()) {
            values.get(ADVERTISED)
                    .ifPresent(
                            address ->
                                    problems.add(
                                            values.describe(ADVERTISED)
                                                    + ", which also needs kafka.listen"));
            return;
        }
        if (Hosts.isWildcard(config.get().advertised().host())) {
            problems.add(
                    values.describe(LISTEN)
                            + ", to which clients cannot connect: set kafka.advertised");
        }
        if (Conflicts.isExposed(values, config.get().listen())) {
            problems.add(values.describe(LISTEN) + Conflicts.EXPOSED);
        }
        if (SecurityKeys.needsCertificates(values)) {
            problems.add(
                    values.describe(LISTEN)
                            + ", but Kafka's clients need tokens on a node that enforces TLS: set jwt.issuer, see docs/install/users.md");
        }
    }

    static Optional<KafkaConfig> assemble(ConfigValues values) {
        return values.get(LISTEN)
                .map(
                        listen ->
                                new KafkaConfig(
                                        listen,
                                        advertised(values, listen),
                                        values.get(CREATES_TOPICS)));
    }

    private static HostPort advertised(ConfigValues values, HostPort listen) {
        HostPort host =
                Hosts.isWildcard(listen.host())
                        ? values.get(ConfigTable.API_ADVERTISED).orElse(listen)
                        : listen;
        return values.get(ADVERTISED).orElse(host.withPort(listen.port()));
    }
}
