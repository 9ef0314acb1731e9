// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warnings about a setting of 0, which a request cannot tell from one that is not set. */
final class Zeros {
    private static final Logger LOG = LoggerFactory.getLogger("io.taffrail.client.health");

    private Zeros() {}

    static void check(String name, long value) {
        if (value == 0) {
            LOG.warn("{} is 0, which stands for the default: leave it out, or pass more", name);
        }
    }
}
