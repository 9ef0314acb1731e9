// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SharedDirectorySyncsTest {
    private static final Path LOGS = Path.of("/logs");

    private final SharedDirectorySyncs syncs = new SharedDirectorySyncs();

    @Test
    void callersThatArriveDuringASyncShareTheNextOneAndItsFailure() throws IOException {
        AtomicInteger laterSyncs = new AtomicInteger();
        Directory failing =
                () -> {
                    laterSyncs.incrementAndGet();
                    throw new IOException("bad sector");
                };
        List<FutureTask<Void>> callers = new ArrayList<>();
        syncs.sync(
                LOGS,
                () -> {
                    for (int i = 0; i < 5; i++) {
                        callers.add(waitingCaller(failing));
                    }
                });
        for (FutureTask<Void> caller : callers) {
            assertThatThrownBy(caller::get).hasRootCauseMessage("bad sector");
        }
        assertThat(laterSyncs).hasValue(1);
        syncs.sync(LOGS, laterSyncs::incrementAndGet);
        assertThat(laterSyncs).hasValue(2);
    }

    private FutureTask<Void> waitingCaller(Directory directory) {
        FutureTask<Void> call =
                new FutureTask<>(() -> {
                    syncs.sync(LOGS, directory);
                    return null;
                });
        Thread thread = new Thread(call);
        thread.start();
        while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
        }
        return call;
    }
}
