// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.records;

import io.taffrail.api.v1.Isolation;
import org.apache.kafka.common.IsolationLevel;

/** Translator of Kafka's isolation levels. */
final class IsolationLevels {
    private IsolationLevels() {}

    static Isolation of(byte level) {
        return level == IsolationLevel.READ_UNCOMMITTED.id()
                ? Isolation.ISOLATION_READ_UNCOMMITTED
                : Isolation.ISOLATION_READ_COMMITTED;
    }
}
