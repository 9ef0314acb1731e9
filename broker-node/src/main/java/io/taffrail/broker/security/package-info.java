// SPDX-License-Identifier: Apache-2.0
/**
 * TLS, identities, permissions, quotas and the audit log of a node. The broker that a client calls
 * checks it. Brokers trust what other nodes forward.
 */
package io.taffrail.broker.security;
