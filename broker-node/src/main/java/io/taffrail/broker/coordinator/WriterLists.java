// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.v1.DescribeWritersResponse;
import io.taffrail.api.v1.WriterDescription;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Order and length of the lists of writers that clients get. */
public final class WriterLists {
    private static final int MAX_DESCRIBED = 1_000;

    private static final Comparator<WriterDescription> OPEN_AND_RECENT_FIRST =
            Comparator.comparing((WriterDescription writer) -> writer.getClosedCause().isEmpty())
                    .thenComparingLong(WriterDescription::getUsedTimeMs)
                    .reversed();

    private WriterLists() {}

    /**
     * Returns the first writers.
     *
     * @param truncated whether {@code writers} lacks some already
     */
    public static DescribeWritersResponse of(Stream<WriterDescription> writers, boolean truncated) {
        List<WriterDescription> all = writers.sorted(OPEN_AND_RECENT_FIRST).toList();
        return DescribeWritersResponse.newBuilder()
                .addAllWriters(all.subList(0, Math.min(all.size(), MAX_DESCRIBED)))
                .setTruncated(truncated || all.size() > MAX_DESCRIBED)
                .build();
    }
}
