// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.ListedOffset;
import io.taffrail.client.admin.OffsetSpec;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionOffsets;
import io.taffrail.console.web.ConsoleRequestException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Holds the offset range in each partition that a {@link RecordQuery} covers at one moment, and
 * what had to be left out.
 *
 * @param missing partitions that are left out, because their leaders did not answer
 * @param held offsets that are left out, because they follow the start of an open transaction
 */
public record SelectedOffsets(
        List<PartitionOffsetRange> ranges, List<Integer> missing, List<PartitionOffsetRange> held) {
    /** Asks the cluster for the offsets. */
    public static SelectedOffsets of(Admin admin, RecordQuery query) {
        List<PartitionDescription> partitions =
                query.select(TaffrailClient.await(admin.describeTopic(query.topic(), true)));
        if (!query.cursor().isEmpty() && query.cursor().size() != partitions.size()) {
            throw ConsoleRequestException.invalid(
                    "The topic has got more partitions since this address was made. Search again.");
        }
        List<PartitionOffsetRange> ranges = new ArrayList<>();
        List<Integer> missing = new ArrayList<>();
        for (int i = 0; i < partitions.size(); i++) {
            PartitionDescription partition = partitions.get(i);
            Optional<PartitionOffsets> offsets =
                    partition.offsets().filter(known -> known.highWatermark().isPresent());
            if (offsets.isEmpty()) {
                missing.add(partition.partition());
                continue;
            }
            long from = offsets.get().logStartOffset();
            long to = offsets.get().highWatermark().getAsLong();
            if (query.cursor().isEmpty()) {
                from = query.from() == RecordQuery.From.OFFSET ? Math.max(from, query.at()) : from;
            } else if (query.from() == RecordQuery.From.NEWEST) {
                to = Math.min(to, query.cursor().get(i));
            } else {
                from = Math.max(from, query.cursor().get(i));
            }
            ranges.add(
                    new PartitionOffsetRange(
                            PartitionRef.of(query.topic(), partition.partition()), from, to));
        }
        boolean byTime =
                query.from() == RecordQuery.From.TIME
                        && query.cursor().isEmpty()
                        && !ranges.isEmpty();
        return new SelectedOffsets(
                byTime ? since(admin, ranges, query.at()) : ranges, missing, List.of());
    }

    /** Returns the part that a reader gets without waiting for a transaction. */
    public SelectedOffsets readable(Admin admin) {
        if (ranges.isEmpty()) {
            return this;
        }
        Map<PartitionRef, ListedOffset> stable = list(admin, ranges, OffsetSpec.stable());
        List<PartitionOffsetRange> before = new ArrayList<>();
        List<PartitionOffsetRange> behind = new ArrayList<>();
        for (PartitionOffsetRange range : ranges) {
            long end = Math.min(range.to(), stable.get(range.partition()).offset().orElseThrow());
            before.add(new PartitionOffsetRange(range.partition(), range.from(), end));
            if (end < range.to() && range.size() > 0) {
                behind.add(new PartitionOffsetRange(range.partition(), end, range.to()));
            }
        }
        return new SelectedOffsets(before, missing, behind);
    }

    /** A search by time ends at an open transaction, so all records behind that may be later. */
    static List<PartitionOffsetRange> since(
            Admin admin, List<PartitionOffsetRange> ranges, long timeMs) {
        Map<PartitionRef, ListedOffset> stable = list(admin, ranges, OffsetSpec.stable());
        Map<PartitionRef, ListedOffset> found = list(admin, ranges, OffsetSpec.timestampMs(timeMs));
        List<PartitionOffsetRange> later = new ArrayList<>();
        for (PartitionOffsetRange range : ranges) {
            long searched =
                    Math.min(range.to(), stable.get(range.partition()).offset().orElseThrow());
            later.add(
                    new PartitionOffsetRange(
                            range.partition(),
                            found.get(range.partition()).offset().orElse(searched),
                            range.to()));
        }
        return later;
    }

    private static Map<PartitionRef, ListedOffset> list(
            Admin admin, List<PartitionOffsetRange> ranges, OffsetSpec spec) {
        Map<PartitionRef, OffsetSpec> specs =
                ranges.stream()
                        .collect(Collectors.toMap(PartitionOffsetRange::partition, range -> spec));
        Map<PartitionRef, ListedOffset> found = TaffrailClient.await(admin.listOffsets(specs));
        for (ListedOffset each : found.values()) {
            if (each.error().isPresent()) {
                throw each.error().get();
            }
        }
        return found;
    }
}
