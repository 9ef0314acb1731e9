// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.CodecUnavailableException;
import io.taffrail.model.batch.Compression;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class StreamFailureTest {
    @Test
    void aCodecThatDoesNotLoadIsFinal() {
        Throwable thrown =
                new CodecUnavailableException(
                        Compression.SNAPPY, new UnsatisfiedLinkError("noexec"));
        LogFailure failure =
                StatusTranslator.fromStatus(
                                StreamFailure.of(
                                        new CompletionException(thrown),
                                        "a Read call",
                                        LoggerFactory.getLogger(StreamFailureTest.class)))
                        .orElseThrow();
        assertThat(failure.error()).isEqualTo(LogError.UNSUPPORTED_FORMAT);
        assertThat(failure.message()).contains("SNAPPY", "-Dorg.xerial.snappy.tempdir");
    }
}
