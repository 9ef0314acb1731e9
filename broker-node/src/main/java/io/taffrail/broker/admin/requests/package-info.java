// SPDX-License-Identifier: Apache-2.0
/**
 * This package has what the handlers of AdminService share: the checks of names and settings in
 * requests, the reading of the controller's results, and the descriptions of topics, partitions and
 * brokers that clients get. It serves no method itself.
 */
package io.taffrail.broker.admin.requests;
