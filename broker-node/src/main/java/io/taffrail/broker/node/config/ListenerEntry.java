// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.taffrail.model.HostPort;
import io.taffrail.model.config.KafkaListener.Protocol;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Entry of kafka.listeners, as it is written: {@code outside 0.0.0.0:9094 advertise=a.example:9094
 * security=sasl_ssl}.
 *
 * @param security empty if it follows the node's own
 */
record ListenerEntry(
        String name, HostPort listen, Optional<HostPort> advertised, Optional<Protocol> security) {
    private static final int MAX_ENTRIES = 16;

    /** Reads entries that are separated by commas. */
    static List<ListenerEntry> parseAll(String text) {
        List<ListenerEntry> all =
                Splitter.on(',')
                        .trimResults()
                        .omitEmptyStrings()
                        .splitToStream(text)
                        .map(ListenerEntry::parse)
                        .toList();
        Preconditions.checkArgument(
                all.size() <= MAX_ENTRIES, "There are more than %s", MAX_ENTRIES);
        Preconditions.checkArgument(
                all.stream().map(ListenerEntry::name).distinct().count() == all.size(),
                "A name occurs twice");
        return all;
    }

    private static ListenerEntry parse(String text) {
        List<String> words = List.of(text.split("\\s+"));
        Preconditions.checkArgument(
                words.size() >= 2 && words.get(0).matches("[a-z][a-z0-9-]{0,39}"),
                "'%s' must begin with a name of lower-case letters, digits and dashes, a space, and an address",
                text);
        Map<String, String> options = new HashMap<>();
        for (String word : words.subList(2, words.size())) {
            String[] pair = word.split("=", 2);
            Preconditions.checkArgument(
                    word.matches("(advertise|security)=.+"),
                    "'%s' is neither advertise=HOST:PORT nor security=PROTOCOL",
                    word);
            Preconditions.checkArgument(
                    options.put(pair[0], pair[1]) == null, "'%s' has %s twice", text, pair[0]);
        }
        return new ListenerEntry(
                words.get(0),
                address(words.get(1)),
                Optional.ofNullable(options.get("advertise"))
                        .flatMap(ConfigValueType.advertisedAddress()::parse),
                Optional.ofNullable(options.get("security")).map(ListenerEntry::protocol));
    }

    static HostPort address(String text) {
        HostPort address = HostPort.parseListener(text);
        Preconditions.checkArgument(address.port() != 0);
        return address;
    }

    private static Protocol protocol(String text) {
        return Stream.of(Protocol.values())
                .filter(each -> each.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "'"
                                        + text
                                        + "' is not plaintext, ssl, sasl_ssl or sasl_plaintext"));
    }
}
