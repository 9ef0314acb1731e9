// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logger of outages, dropped records and lost partitions. It has one name, so that a program that
 * reports these by itself can turn it off.
 */
public final class HealthLog {
    public static final Logger LOG = LoggerFactory.getLogger("io.taffrail.client.health");

    private HealthLog() {}
}
