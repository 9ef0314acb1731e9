// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves WatchCluster and WatchTopics, which stream changes of the metadata to
 * clients. Nothing is queued for a slow client: when it reads again, it gets the difference between
 * the newest image and the one that it saw last ({@code ImageDiff}).
 */
package io.taffrail.broker.admin.watch;
