// SPDX-License-Identifier: Apache-2.0
/** These tests check work queues and scheduled jobs on a real node. */
package io.taffrail.node.queues;
