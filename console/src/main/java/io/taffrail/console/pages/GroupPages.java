// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import com.google.common.base.Splitter;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupReset;
import io.taffrail.client.admin.OpenTransaction;
import io.taffrail.client.admin.ResetPosition;
import io.taffrail.client.admin.TaskName;
import io.taffrail.client.admin.TransactionListing;
import io.taffrail.client.admin.WriterListing;
import io.taffrail.console.records.LossWarnings;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Serves the console's pages of consumer groups and of open transactions, and the forms on them,
 * such as those that reset a group's offsets or abort a transaction.
 */
final class GroupPages {
    private static final int ROWS = 100;

    /** Age from which a transaction is worth naming. Most end within milliseconds. */
    private static final Duration BLOCKS_AFTER = Duration.ofSeconds(2);

    private GroupPages() {}

    static void list(ConsolePageRequest visit) throws IOException {
        visit.render(
                "groups",
                "groups",
                page(visit.need(visit.monitor().groups(), ConsolePageRequest.USUAL), visit.query()),
                "trends",
                visit.monitor().trends());
    }

    /** Returns the groups that the query selects. */
    static ConsoleListPage<GroupLag> page(List<GroupLag> groups, HttpParameters query) {
        Comparator<GroupLag> order =
                switch (query.choice("sort", "name", "members", "lag", "time")) {
                    case "members" -> Comparator.comparingInt(lag -> lag.group().memberCount());
                    case "lag" -> Comparator.comparingLong(GroupLag::lagRecords);
                    case "time" -> Comparator.comparing(GroupLag::lagTime);
                    default ->
                            Comparator.comparing(
                                    lag -> lag.group().groupId(), Comparator.reverseOrder());
                };
        return ConsoleListPage.of(
                groups.stream()
                        .filter(lag -> ConsoleListPage.matches(query, lag.group().groupId()))
                        .sorted(order.reversed())
                        .toList(),
                query,
                ROWS);
    }

    static void one(ConsolePageRequest visit) throws IOException {
        visit.monitor().groups().refresh(Duration.ofSeconds(5)); // for the trend
        GroupDescription group =
                visit.need(
                        visit.monitor().group(visit.query().required("group")),
                        ConsolePageRequest.USUAL);
        visit.render(
                "group",
                "view",
                new GroupPageSummary(group),
                "expired",
                visit.want(
                                visit.monitor().expiredRecords(group.group().groupId()),
                                Duration.ofSeconds(5))
                        .value()
                        .orElse(List.of()),
                "blockers",
                blockers(visit, group),
                "partitions",
                ConsoleListPage.of(group.partitions(), visit.query(), ROWS),
                "trends",
                visit.monitor().trends());
    }

    private static List<OpenTransaction> blockers(
            ConsolePageRequest visit, GroupDescription group) {
        Map<PartitionRef, Long> offsets = new HashMap<>();
        group.partitions().stream()
                .filter(GroupProgress::hasOffset)
                .forEach(each -> offsets.put(each.partition(), each.offset()));
        return blockers(visit, offsets);
    }

    /** Returns the oldest open transactions at which a reader with these offsets waits. */
    static List<OpenTransaction> blockers(
            ConsolePageRequest visit, Map<PartitionRef, Long> offsets) {
        return visit.want(visit.monitor().transactions(""), Duration.ofSeconds(5)).value().stream()
                .flatMap(listing -> listing.transactions().stream())
                .filter(open ->
                        open.age().compareTo(BLOCKS_AFTER) > 0
                                && offsets.getOrDefault(open.partition(), -1L)
                                        >= open.firstOffset())
                .sorted(Comparator.comparing(OpenTransaction::age).reversed())
                .limit(3)
                .toList();
    }

    static void abort(ConsolePageRequest visit) throws IOException {
        String group = visit.query().required("group");
        TaffrailClient.await(
                visit.admin()
                        .abortTransaction(
                                group, WriterIds.parse(visit.query().required("writer"))));
        visit.changed(ConsoleFormat.link("/groups/transactions", "group", group));
    }

    /**
     * Shows open transactions. With a group, it shows only those of that group, and its writers.
     * They have their own page, because a group may have writers without members or positions.
     */
    static void transactions(ConsolePageRequest visit) throws IOException {
        String group = visit.query().raw("group");
        TransactionListing listing =
                visit.need(visit.monitor().transactions(group), ConsolePageRequest.USUAL);
        Optional<WriterListing> writers =
                group.isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                visit.need(
                                        visit.monitor().writers(group), ConsolePageRequest.USUAL));
        visit.render(
                "transactions",
                "group",
                group,
                "listing",
                listing,
                "transactions",
                ConsoleListPage.of(listing.transactions(), visit.query(), ROWS),
                "writers",
                writers);
    }

    /** Shows what a reset would do, or does it if the user has confirmed that preview. */
    static void reset(ConsolePageRequest visit) throws IOException {
        String group = visit.query().required("group");
        HttpParameters form = visit.exchange().form();
        StartFrom to =
                switch (form.choice("to", "oldest", "newest", "offset", "time")) {
                    case "newest" -> StartFrom.latest();
                    case "offset" -> StartFrom.offset(form.number("offset"));
                    case "time" -> StartFrom.timestampMs(form.timeMs("time"));
                    default -> StartFrom.earliest();
                };
        if (form.has("partition") && !form.has("topic")) {
            throw ConsoleRequestException.invalid("Choose the topic of the partition.");
        }
        GroupReset reset =
                GroupReset.to(group, to)
                        .withTopic(
                                form.text("topic"),
                                form.optionalInt("partition").stream().boxed().toList())
                        .withValidateOnly(!form.has("apply"));
        List<ResetPosition> positions =
                form.raw("apply").contains("/")
                        ? resetAsPreviewed(visit, group, form.raw("apply"))
                        : TaffrailClient.await(visit.admin().resetGroup(reset));
        if (!reset.validateOnly()
                && positions.stream().allMatch(position -> position.error().isEmpty())) {
            visit.changed(ConsoleFormat.link("/group", "group", group));
            return;
        }
        visit.render(
                "part/resetPreview",
                "positions",
                positions.stream()
                        .sorted(Comparator.comparing(position -> position.error().isEmpty()))
                        .toList(),
                "applied",
                !reset.validateOnly());
    }

    /**
     * Moves to the offsets of a preview, because the end may have moved on since.
     *
     * @param places such as {@code orders/0/40 orders/1/7}
     */
    private static List<ResetPosition> resetAsPreviewed(
            ConsolePageRequest visit, String group, String places) {
        Map<GroupReset, List<Integer>> resets = new LinkedHashMap<>();
        for (String text : Splitter.on(' ').split(places)) {
            TaskName place = TaskName.parse(text);
            resets.computeIfAbsent(
                            GroupReset.to(group, StartFrom.offset(place.offset()))
                                    .withTopic(place.partition().topic(), List.of()),
                            _ -> new ArrayList<>())
                    .add(place.partition().partition());
        }
        List<ResetPosition> positions = new ArrayList<>();
        resets.forEach((reset, partitions) -> {
            try {
                positions.addAll(
                        TaffrailClient.await(
                                visit.admin()
                                        .resetGroup(reset.withTopic(reset.topic(), partitions))));
            } catch (TaffrailException e) {
                if (positions.isEmpty()) {
                    throw e;
                }
                partitions.forEach(each ->
                        positions.add(
                                new ResetPosition(
                                        PartitionRef.of(reset.topic(), each),
                                        0,
                                        0,
                                        Optional.of(e))));
            }
        });
        return positions;
    }

    static void delete(ConsolePageRequest visit) throws IOException {
        String group = visit.query().required("group");
        if (!visit.confirmsDeletion(group, () -> LossWarnings.ofGroup(visit.admin(), group, ""))) {
            return;
        }
        TaffrailClient.await(visit.admin().deleteGroup(group));
        visit.changed(ConsoleFormat.link("/groups"));
    }
}
