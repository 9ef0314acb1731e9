// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.v1.LossCause;
import io.taffrail.model.cluster.PossibleLoss;
import java.util.Optional;

/**
 * Converts the reason why a partition may have lost records, such as an unclean election, between
 * the model and protobuf.
 */
public final class LossTranslator {
    private LossTranslator() {}

    public static LossCause toProto(PossibleLoss.Cause cause) {
        return switch (cause) {
            case TORN_TAIL -> LossCause.LOSS_CAUSE_TORN_TAIL;
            case FAILED_DISK -> LossCause.LOSS_CAUSE_FAILED_DISK;
            case UNCLEAN_ELECTION -> LossCause.LOSS_CAUSE_UNCLEAN_ELECTION;
            case SHORT_LOG -> LossCause.LOSS_CAUSE_SHORT_LOG;
        };
    }

    /** Reads the cause of a mark. Unknown causes count as an unclean election. */
    static Optional<PossibleLoss.Cause> toModel(LossCause cause) {
        return switch (cause) {
            case LOSS_CAUSE_UNSPECIFIED -> Optional.empty();
            case LOSS_CAUSE_TORN_TAIL -> Optional.of(PossibleLoss.Cause.TORN_TAIL);
            case LOSS_CAUSE_FAILED_DISK -> Optional.of(PossibleLoss.Cause.FAILED_DISK);
            case LOSS_CAUSE_SHORT_LOG -> Optional.of(PossibleLoss.Cause.SHORT_LOG);
            default -> Optional.of(PossibleLoss.Cause.UNCLEAN_ELECTION);
        };
    }
}
