// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

/** Share of a transaction with its writer. */
public record WriterShare(long writerId, Share share) {}
