// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.api.internal.v1.WatchMetadataResponse;
import io.taffrail.testsupport.StreamStub;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MetadataFeedSubscriberTest {
    /** Otherwise the feed's thread would end, and the node with it. */
    @Test
    void anErrorEndsOneStreamOnly() {
        WithoutMemory responses = new WithoutMemory();
        MetadataFeedSubscriber watcher =
                new MetadataFeedSubscriber(
                        "cluster", new MetadataDeltaRing(3, 1_000), responses, Optional.empty(), 0);
        watcher.pump(0);
        assertThat(watcher.ended()).isTrue();
        assertThat(Status.fromThrowable(responses.failure).getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
    }

    private static final class WithoutMemory extends StreamStub<WatchMetadataResponse> {
        private Throwable failure;

        @Override
        public void onNext(WatchMetadataResponse response) {
            throw new OutOfMemoryError("Cannot reserve direct buffer memory");
        }

        @Override
        public void onError(Throwable thrown) {
            failure = thrown;
        }
    }
}
