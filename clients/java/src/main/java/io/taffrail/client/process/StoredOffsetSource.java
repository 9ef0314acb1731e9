// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.PartitionRef;
import java.util.Map;
import java.util.Set;

/** The application's own offsets, for which a processor asks when it is assigned partitions. */
@FunctionalInterface
public interface StoredOffsetSource {
    Map<PartitionRef, Long> find(Set<PartitionRef> assigned) throws Exception;
}
