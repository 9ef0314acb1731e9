// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.internal.v1.RestoreDowntime;
import io.taffrail.model.LogDowntime;

/** Translator of the time between a recovery point and its restore. */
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
