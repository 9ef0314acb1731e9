// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.access.AccessRule;
import java.util.Optional;

/**
 * Decision of a broker on a permission.
 *
 * @param rule rule that gives it. Empty if it is denied, or if the broker's configuration names the
 *     principal as an administrator or a node
 * @param enforced false if the broker still accepts callers without TLS, who may do everything
 */
public record AccessCheck(boolean allowed, Optional<AccessRule> rule, boolean enforced) {}
