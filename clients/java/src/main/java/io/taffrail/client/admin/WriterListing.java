// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Writers of a group, also those that were closed in the last hour.
 *
 * @param writers at most 1,000: the open ones first, and then those that were used last
 * @param truncated whether the group has more
 */
public record WriterListing(List<WriterDescription> writers, boolean truncated) {
    public WriterListing {
        writers = List.copyOf(writers);
    }
}
