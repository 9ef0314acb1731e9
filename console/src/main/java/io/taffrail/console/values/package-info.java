// SPDX-License-Identifier: Apache-2.0
/**
 * This package converts keys and values to and from text or JSON, with and without protobuf's
 * descriptors. It also has a queue's settings as people write them ({@code QueueSetting}). The
 * pages and the command line both use it.
 */
package io.taffrail.console.values;
