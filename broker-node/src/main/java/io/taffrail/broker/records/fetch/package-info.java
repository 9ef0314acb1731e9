// SPDX-License-Identifier: Apache-2.0
/**
 * Reading from logs: Fetch, Read and ListOffsets of LogService. The state of a Fetch stream belongs
 * to the event loop of its connection. Work that takes long or may wait for the disk runs on the
 * readers.
 */
package io.taffrail.broker.records.fetch;
