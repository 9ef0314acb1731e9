// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.nio.ByteBuffer;

/**
 * Whole entries that were read from memory, with the same bytes as in their segment.
 *
 * @param nextOffset one past their last offset
 */
public record RecentEntries(ByteBuffer entries, long nextOffset) {}
