// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import com.google.common.collect.Streams;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.console.records.LossWarnings;
import io.taffrail.console.records.PartitionOffsetRange;
import io.taffrail.console.records.RecordQuery;
import io.taffrail.console.records.RetentionLossForecast;
import io.taffrail.console.records.SelectedOffsets;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.config.Quantity;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Handles the console's forms that change topics, such as those that create a topic, edit its
 * settings, add partitions or trim records. Before a risky change, it asks the user to confirm.
 */
final class TopicForms {
    private static final String SETTING = "set.";
    private static final String BEFORE = "was.";

    private TopicForms() {}

    static void create(ConsolePageRequest visit) throws IOException {
        HttpParameters form = visit.exchange().form();
        Map<String, String> settings = new TreeMap<>();
        pairs(form, "settings")
                .forEach(
                        pair -> settings.put(pair.getKey(), plain(pair.getKey(), pair.getValue())));
        NewTopic topic =
                new NewTopic(
                        form.required("name").strip(),
                        positive(form, "partitions"),
                        positive(form, "replicas"),
                        settings,
                        List.of(),
                        false);
        TaffrailClient.await(visit.admin().createTopic(topic));
        visit.changed(ConsoleFormat.link("/topic", "topic", topic.topic()));
    }

    private static OptionalInt positive(HttpParameters form, String name) {
        if (form.optionalInt(name).equals(OptionalInt.of(0))) {
            throw ConsoleRequestException.invalid("The number of " + name + " must be at least 1.");
        }
        return form.optionalInt(name);
    }

    /** Reads a field with lines of the form name=value. */
    static List<Map.Entry<String, String>> pairs(HttpParameters form, String field) {
        List<Map.Entry<String, String>> pairs = new ArrayList<>();
        for (String line : form.raw(field).lines().filter(each -> !each.isBlank()).toList()) {
            String[] parts = line.split("=", 2);
            if (parts.length < 2 || parts[0].isBlank()) {
                throw ConsoleRequestException.invalid(
                        "Expected name=value in each line of the %s, found '%s'."
                                .formatted(field, line));
            }
            pairs.add(Map.entry(parts[0].strip(), parts[1].strip()));
        }
        return pairs;
    }

    private static String plain(String setting, String value) {
        try {
            return Quantity.plain(setting, value);
        } catch (IllegalArgumentException e) {
            throw ConsoleRequestException.invalid(
                    "%s is '%s', but must be %s.".formatted(setting, value, e.getMessage()));
        }
    }

    /** Sends only what the user has edited, so that the changes of others stay. */
    static void alter(ConsolePageRequest visit) throws IOException {
        String topic = topicOf(visit);
        HttpParameters form = visit.exchange().form();
        Map<String, String> set = new TreeMap<>();
        Set<String> unset = new TreeSet<>();
        for (String field : form.values().keySet()) {
            String name = field.substring(Math.min(field.length(), SETTING.length()));
            if (!field.startsWith(SETTING) || form.text(field).equals(form.text(BEFORE + name))) {
                continue;
            }
            if (form.has(field)) {
                set.put(name, plain(name, form.text(field)));
            } else {
                unset.add(name);
            }
        }
        if (set.isEmpty() && unset.isEmpty()) {
            throw ConsoleRequestException.invalid("No value was changed.");
        }
        Optional<RetentionLossForecast> forecast =
                visit.wantsPreview()
                        ? RetentionLossForecast.of(visit.session().client(), topic, set, unset)
                        : Optional.empty();
        if (forecast.isPresent()) {
            visit.ask(forecast.get().sentences(), "Save all the same", "yes");
            return;
        }
        TaffrailClient.await(visit.admin().alterTopicConfig(topic, set, unset));
        visit.changed(ConsoleFormat.link("/topic/settings", "topic", topic, "saved", "1"));
    }

    static void addPartitions(ConsolePageRequest visit) throws IOException {
        String topic = topicOf(visit);
        HttpParameters form = visit.exchange().form();
        int partitions = form.requiredInt("partitions");
        try {
            TaffrailClient.await(
                    visit.admin().createPartitions(topic, partitions, form.has("apply")));
        } catch (TaffrailException e) {
            if (!visit.wantsPreview() || e.field().filter("allow_reordering"::equals).isEmpty()) {
                throw e;
            }
            visit.ask(
                    List.of(
                            "this moves most keys of topic '%s'. Their new records can overtake the old ones, and compaction never removes those"
                                    .formatted(topic)),
                    "Add all the same",
                    "yes");
            return;
        }
        visit.changed(ConsoleFormat.link("/topic", "topic", topic));
    }

    static void trim(ConsolePageRequest visit) throws IOException {
        String topic = topicOf(visit);
        HttpParameters form = visit.exchange().form();
        ConsolePageRequest.requireName(form, topic);
        List<PartitionOffsetRange> doomed = toTrim(visit, form.with("topic", topic));
        if (visit.wantsPreview()) {
            List<PartitionOffsetRange> held =
                    new SelectedOffsets(doomed, List.of(), List.of())
                            .readable(visit.admin())
                            .held();
            if (!held.isEmpty()) {
                throw new ConsoleRequestException(
                        409, ConsoleFormat.held(held) + " Nor can they be deleted.");
            }
            List<String> losses = LossWarnings.ofTrim(visit.admin(), topic, ends(doomed));
            if (losses.isEmpty()) {
                throw ConsoleRequestException.invalid(
                        "There is no such record. Nothing was deleted.");
            }
            visit.ask(
                    losses,
                    "Delete records",
                    doomed.stream()
                            .map(range -> Long.toString(range.to()))
                            .collect(Collectors.joining(".")));
            return;
        }
        deleteRecords(visit, doomed);
        visit.changed(ConsoleFormat.link("/topic", "topic", topic));
    }

    /** Returns the offsets to delete. After a preview, they end no later than it said. */
    private static List<PartitionOffsetRange> toTrim(
            ConsolePageRequest visit, HttpParameters form) {
        form.required("from"); // a default would delete records that the user has not chosen
        String from = form.choice("from", "time", "offset", "newest");
        if (from.equals("offset") && !form.has("partition")) {
            throw ConsoleRequestException.invalid(
                    "Choose a partition, because each has its own offsets.");
        }
        RecordQuery query = visit.records(form);
        if (from.equals("time") && query.at() > System.currentTimeMillis()) {
            throw ConsoleRequestException.invalid(
                    "That time is in the future: it is now %s UTC. Nothing was deleted."
                            .formatted(ConsoleFormat.time(Instant.now())));
        }
        List<PartitionOffsetRange> all =
                rangesOf(
                        visit,
                        visit.records(
                                form.with("from", "newest").with("cursor", form.raw("apply"))));
        if (from.equals("newest")) {
            return all;
        }
        List<PartitionOffsetRange> kept = rangesOf(visit, query);
        if (from.equals("offset") && query.at() > kept.get(0).to()) {
            throw ConsoleRequestException.invalid(
                    "The partition ends at offset %s. Nothing was deleted."
                            .formatted(ConsoleFormat.count(kept.get(0).to())));
        }
        return Streams.zip(
                        all.stream(),
                        kept.stream(),
                        (whole, rest) ->
                                new PartitionOffsetRange(
                                        whole.partition(),
                                        whole.from(),
                                        Math.min(whole.to(), rest.from())))
                .toList();
    }

    private static List<PartitionOffsetRange> rangesOf(
            ConsolePageRequest visit, RecordQuery query) {
        SelectedOffsets selection = SelectedOffsets.of(visit.admin(), query);
        if (!selection.missing().isEmpty()) {
            throw new ConsoleRequestException(
                    503,
                    "Partition "
                            + selection.missing().get(0)
                            + " does not answer. Nothing was deleted.");
        }
        return selection.ranges();
    }

    private static Map<PartitionRef, OptionalLong> ends(List<PartitionOffsetRange> ranges) {
        Map<PartitionRef, OptionalLong> ends = new LinkedHashMap<>();
        ranges.forEach(range -> ends.put(range.partition(), OptionalLong.of(range.to())));
        return ends;
    }

    private static void deleteRecords(ConsolePageRequest visit, List<PartitionOffsetRange> ranges) {
        Map<PartitionRef, OptionalLong> before = ends(ranges);
        List<TaffrailException> failures =
                TaffrailClient.await(visit.admin().deleteRecords(before)).values().stream()
                        .flatMap(each -> each.error().stream())
                        .toList();
        if (!failures.isEmpty()) {
            throw ConsoleRequestException.invalid(
                    "%d of %d partitions were not trimmed. %s"
                            .formatted(
                                    failures.size(),
                                    before.size(),
                                    ConsoleFormat.sentence(failures.get(0).getMessage())));
        }
    }

    static void delete(ConsolePageRequest visit) throws IOException {
        String topic = topicOf(visit);
        if (!visit.confirmsDeletion(topic, () -> LossWarnings.ofTopic(visit.admin(), topic))) {
            return;
        }
        TaffrailClient.await(visit.admin().deleteTopic(topic));
        visit.changed(ConsoleFormat.link("/topics"));
    }

    /**
     * Returns the name of the topic, unless it now belongs to another one than the page has shown.
     */
    static String topicOf(ConsolePageRequest visit) {
        HttpParameters query = visit.query();
        String name = query.required("topic");
        if (query.has("id")
                && !TaffrailClient.await(visit.admin().describeTopic(name))
                        .topicId()
                        .toString()
                        .equals(query.text("id"))) {
            throw new ConsoleRequestException(
                    409,
                    "The topic was deleted and created again. Nothing was changed. Load the page again.");
        }
        return name;
    }
}
