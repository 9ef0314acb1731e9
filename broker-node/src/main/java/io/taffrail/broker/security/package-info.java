// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of security: TLS, the identities of callers, their permissions and quotas, and
 * the audit log. The rules are in {@code docs/internals/security-rules.md}.
 *
 * <p>{@code SecurityInterceptor} stands before every handler of a secured node. It identifies the
 * caller, and {@code CheckedCall} compares each parsed request with {@code MethodTable} and the
 * access rules in the metadata. So handlers check nothing, and a new RPC needs an entry in that
 * table. Handlers that list things ask {@code CallRights} what to show. The broker that a client
 * calls checks and counts it, and forwards as a node, which other nodes trust. A Kafka gateway
 * relays its clients' credentials to a broker.
 *
 * <p>A {@code CheckedCall} remembers the permissions that it has used, and belongs to its event
 * loop. The timer's thread asks it for a review when the rules change. Passwords are checked on one
 * thread of their own.
 */
package io.taffrail.broker.security;
