// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.SettableFuture;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GrpcFuturesTest {
    private final SettableFuture<String> call = SettableFuture.create();
    private final List<String> answers = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();

    @Test
    void passesOnTheFailureWithoutAWrapper() {
        Throwable refusal = Status.UNAVAILABLE.asRuntimeException();
        GrpcFutures.whenDone(call, answers::add, failures::add);

        call.setException(refusal);

        assertThat(failures).containsExactly(refusal);
        assertThat(answers).isEmpty();
    }

    @Test
    void passesOnTheResponseOnTheExecutor() {
        List<Runnable> tasks = new ArrayList<>();
        GrpcFutures.whenDone(call, answers::add, failures::add, tasks::add);

        call.set("response");
        assertThat(answers).isEmpty();
        tasks.forEach(Runnable::run);

        assertThat(answers).containsExactly("response");
        assertThat(failures).isEmpty();
    }
}
