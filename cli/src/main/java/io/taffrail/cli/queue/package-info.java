// SPDX-License-Identifier: Apache-2.0
/** Commands for work queues. */
package io.taffrail.cli.queue;
