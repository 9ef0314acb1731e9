// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.v1.DescribeWritersResponse;
import io.taffrail.api.v1.WriterDescription;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Sorts, shortens and pages the lists of transactional producers (writers) that clients get. A
 * response has at most 1,000 of them.
 */
public final class WriterLists {
    private static final int MAX_DESCRIBED = 1_000;

    private static final Comparator<WriterDescription> OPEN_AND_RECENT_FIRST =
            Comparator.comparing((WriterDescription writer) -> writer.getStaged().getOpen())
                    .thenComparing(writer -> writer.getClosedCause().isEmpty())
                    .thenComparingLong(WriterDescription::getUsedTimeMs)
                    .reversed();

    private WriterLists() {}

    /**
     * Returns the first writers.
     *
     * @param parts lists that {@code writers} come from, which may lack some already
     */
    public static DescribeWritersResponse of(
            Stream<WriterDescription> writers, DescribeWritersResponse... parts) {
        List<WriterDescription> all = writers.sorted(OPEN_AND_RECENT_FIRST).toList();
        return DescribeWritersResponse.newBuilder()
                .addAllWriters(all.subList(0, Math.min(all.size(), MAX_DESCRIBED)))
                .setTruncated(
                        all.size() > MAX_DESCRIBED
                                || Stream.of(parts).anyMatch(DescribeWritersResponse::getTruncated))
                .setOpenTruncated(
                        (all.size() > MAX_DESCRIBED && all.get(MAX_DESCRIBED).getStaged().getOpen())
                                || Stream.of(parts)
                                        .anyMatch(DescribeWritersResponse::getOpenTruncated))
                .build();
    }

    /**
     * Returns the first of some writers in the order of their ids, and where the next page begins.
     */
    public static DescribeWritersResponse page(Stream<WriterDescription> writers) {
        List<WriterDescription> first = writers.limit(MAX_DESCRIBED + 1L).toList();
        DescribeWritersResponse.Builder page =
                DescribeWritersResponse.newBuilder()
                        .addAllWriters(first.subList(0, Math.min(first.size(), MAX_DESCRIBED)));
        if (first.size() > MAX_DESCRIBED) {
            page.setNextProducerId(first.getLast().getWriter().getProducerId());
        }
        return page.build();
    }
}
