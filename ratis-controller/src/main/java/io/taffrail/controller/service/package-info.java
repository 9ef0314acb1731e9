// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the controller's gRPC methods: the sessions of brokers, the changes that
 * clients request, and the feed of metadata. Only commands change the cluster's state, and this
 * package proposes them. The comment of {@code broker.admin} has the whole path of a change.
 *
 * <p>The active controller keeps the liveness of brokers in memory only. Its timers propose
 * commands, which the broker epoch and the term guard. {@code MetadataFeed} keeps a limited number
 * of changes, and a broker that falls behind receives a new image.
 */
package io.taffrail.controller.service;
