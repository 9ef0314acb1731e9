// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.model.LogError;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ExistingQueueCheckTest {
    private final TaffrailException differs =
            TaffrailException.of(LogError.INVALID_CONFIG, "other settings");

    @Test
    void anAlteredQueueKeepsItsSettings() {
        QueueSettings present = QueueSettings.of("t").withMaxOpen(7);
        var trial =
                CompletableFuture.completedFuture(
                        new QueueCalls.Stored(
                                QueueSettings.of("t"), Optional.of(present), Optional.empty()));
        assertThat(ExistingQueueCheck.accept(differs, () -> trial).join()).isEqualTo(present);
    }

    @Test
    void aDifferenceThatCannotBeAlteredFails() {
        TaffrailException fixed = TaffrailException.of(LogError.INVALID_CONFIG, "another order");
        assertThatThrownBy(
                        ExistingQueueCheck.accept(
                                        differs, () -> CompletableFuture.failedFuture(fixed))
                                ::join)
                .hasCause(fixed);
    }
}
