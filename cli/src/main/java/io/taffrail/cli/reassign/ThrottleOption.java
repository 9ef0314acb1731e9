// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.QuantityConverters;
import java.util.OptionalLong;
import picocli.CommandLine.Option;

/** Option {@code --throttle} of commands that move replicas. */
public final class ThrottleOption {
    @Option(
            names = "--throttle",
            paramLabel = "BYTES",
            converter = QuantityConverters.ByteRate.class,
            description =
                    "Limit the bytes per second that each broker receives for reassignments, such"
                            + " as 50M. k, M and G are 10^3, 10^6 and 10^9. 0 removes the limit. It"
                            + " applies to all reassignments in progress, and meanwhile also to other"
                            + " replicas that catch up. Default: unchanged.")
    private Long bytesPerSecond;

    /** Returns the limit, or empty if it must stay unchanged. */
    public OptionalLong bytesPerSecond() {
        return bytesPerSecond == null ? OptionalLong.empty() : OptionalLong.of(bytesPerSecond);
    }
}
