// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import org.junit.jupiter.api.Test;

class TokenExpiryTest {
    private static LogFailure badCredentials(String message) {
        return LogFailure.of(LogError.BAD_CREDENTIALS, message);
    }

    private static boolean isExpired(LogFailure refusal) {
        StatusRuntimeException thrown = StatusTranslator.toException(refusal);
        return TokenExpiry.isExpired(thrown.getStatus(), thrown.getTrailers());
    }

    @Test
    void clientReadsTheExpiryFromTheMetadataWhateverTheMessage() {
        assertThat(
                        isExpired(
                                badCredentials("too late")
                                        .with("token_expired_at", "2026-01-01T00:00:00Z")))
                .isTrue();
    }

    @Test
    void clientDoesNotWaitForANewTokenAfterOtherRefusals() {
        assertThat(isExpired(badCredentials("the client certificate expired at noon"))).isFalse();
        assertThat(
                        isExpired(
                                LogFailure.of(
                                        LogError.UNKNOWN_GROUP,
                                        "group token expired does not exist")))
                .isFalse();
    }
}
