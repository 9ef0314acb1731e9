// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

/**
 * One setting of a node's configuration, with its value and origin, as administrators may see it.
 *
 * @param value value in effect. A URL loses its user, password and query, which may be secret
 * @param source origin of the value; empty for the default
 */
public record NodeSetting(String name, String value, String source, String documentation) {
    public NodeSetting {
        if (value.contains("://")) {
            value = value.replaceFirst("(?s)://[^/]*@", "://").replaceFirst("(?s)\\?.*", "");
        }
    }
}
