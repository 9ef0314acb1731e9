// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;

/**
 * Conflict of two running nodes that have the same id.
 *
 * @param apiAddress API address of the node that registered first, {@code host:port}
 * @param otherApiAddress API address of the node that came later, {@code host:port}
 * @param sinceNoticed time since the later node last tried to register
 */
public record SharedNodeId(
        int nodeId, String apiAddress, String otherApiAddress, Duration sinceNoticed) {}
