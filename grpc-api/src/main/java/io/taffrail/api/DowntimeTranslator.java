// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.internal.v1.RestoreDowntime;
import io.taffrail.model.LogDowntime;

/**
 * Converts a {@code LogDowntime}, the time between the taking of a backup and its restore, between
 * the model and protobuf.
 */
public final class DowntimeTranslator {
    private DowntimeTranslator() {}

    public static RestoreDowntime toProto(LogDowntime downtime) {
        return RestoreDowntime.newBuilder()
                .setFromMs(downtime.fromMs())
                .setUntilMs(downtime.untilMs())
                .build();
    }

    public static LogDowntime toModel(RestoreDowntime proto) {
        return new LogDowntime(proto.getFromMs(), proto.getUntilMs());
    }
}
