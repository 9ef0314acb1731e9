// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.console.values.KeyValueDecoders;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Holds what the URL of a records page asks for: the topic and partition, where to start, a text
 * filter, how to decode keys and values, and the size of a page.
 *
 * @param partition empty for all
 * @param at offset or time in milliseconds, if {@code from} needs one
 * @param cursor for each selected partition, the offset at which a later page continues
 */
public record RecordQuery(
        String topic,
        OptionalInt partition,
        From from,
        long at,
        KeyValueDecoders decoders,
        RecordTextFilter filter,
        int limit,
        List<Long> cursor) {
    private static final int USUAL_LIMIT = 50;
    private static final int LARGEST_LIMIT = 500;

    /** Start and direction. Only {@code NEWEST} reads backwards. */
    public enum From {
        NEWEST("last appended first"),
        OLDEST("first appended first"),
        OFFSET("from an offset"),
        TIME("from a time"),
        LIVE("live tail");

        private final String label;

        From(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    /** Reads a query. Throws a {@link ConsoleRequestException} if it is wrong. */
    public static RecordQuery of(HttpParameters query, TopicTypes types) {
        String topic = query.required("topic");
        KeyValueDecoders decoders =
                new KeyValueDecoders(
                        new PayloadDecoder(form(query, "keyForm"), types.ofKeys(topic)),
                        new PayloadDecoder(form(query, "valueForm"), types.ofValues(topic)));
        From from =
                From.valueOf(
                        query.choice("from", "newest", "oldest", "offset", "time", "live")
                                .toUpperCase(Locale.ROOT));
        int limit = query.optionalInt("limit").orElse(USUAL_LIMIT);
        if (limit < 1 || limit > LARGEST_LIMIT) {
            throw ConsoleRequestException.invalid("A page has 1 to " + LARGEST_LIMIT + " records.");
        }
        return new RecordQuery(
                topic,
                query.optionalInt("partition"),
                from,
                from == From.OFFSET
                        ? query.number("offset")
                        : from == From.TIME ? query.timeMs("time") : 0,
                decoders,
                new RecordTextFilter(query, decoders),
                limit,
                !query.has("cursor")
                        ? List.of()
                        : Stream.of(query.text("cursor").split("\\.", -1))
                                .map(offset ->
                                        new HttpParameters(Map.of("cursor", offset))
                                                .number("cursor"))
                                .toList());
    }

    private static PayloadFormat form(HttpParameters query, String name) {
        return PayloadFormat.valueOf(
                query.choice(name, "auto", "text", "fields", "integer", "hex")
                        .toUpperCase(Locale.ROOT));
    }

    /** Returns the selected partitions of the topic. */
    public List<PartitionDescription> select(TopicDescription described) {
        if (partition.orElse(0) >= described.partitionCount()) {
            throw new ConsoleRequestException(
                    404,
                    "The topic has the partitions 0 to " + (described.partitionCount() - 1) + ".");
        }
        return partition.isEmpty()
                ? described.partitions()
                : List.of(described.partitions().get(partition.getAsInt()));
    }
}
