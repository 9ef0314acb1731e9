// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.Quota;
import java.util.List;

/**
 * Identity and rights of a client, as a broker sees them.
 *
 * @param principal proven name; empty for a node's certificate and for a client without TLS, which
 *     may both do everything
 * @param rules rules that apply to the client. An administrator has one that allows everything
 * @param enforced false if the broker accepts clients without TLS
 */
public record Caller(String principal, List<AccessRule> rules, Quota quota, boolean enforced) {
    public Caller {
        rules = List.copyOf(rules);
    }
}
