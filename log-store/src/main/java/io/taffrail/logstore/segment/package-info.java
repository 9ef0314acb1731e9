// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the segments of a log: one class for each kind of file, and {@link
 * io.taffrail.logstore.segment.Segment}, which combines them. This package deals with bytes,
 * positions and offsets. It does not know leaders, high watermarks or policies.
 */
package io.taffrail.logstore.segment;
