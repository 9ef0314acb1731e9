// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.TopicStatistics;
import io.taffrail.console.live.TopicThroughput;
import java.util.Optional;

/** Topic in the list of topics. */
public record TopicRow(TopicStatistics sums, Optional<TopicThroughput.Rates> rates) {
    /** Returns a sum, with a sign if some leaders have not answered. */
    public String atLeast(String figure) {
        if (sums.reportedPartitionCount() == 0) {
            return ConsoleFormat.UNKNOWN;
        }
        return sums.reportedPartitionCount() < sums.topic().partitionCount()
                ? "≥ " + figure
                : figure;
    }
}
