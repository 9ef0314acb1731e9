// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.LoggedHealth;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.testsupport.fake.FakeCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ExitFlushTest {
    private final FakeCluster cluster = new FakeCluster(1);
    private final TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
    private final StreamingProducer producer = (StreamingProducer) client.newProducer();
    private final ExitFlush exit = new ExitFlush(List.of(producer), Duration.ofMinutes(1));

    @AfterEach
    void stop() {
        try (cluster) {
            client.close();
        }
    }

    private List<String> logOfSend() {
        cluster.createTopic("t", 1);
        return LoggedHealth.during(() -> producer.send(ProducerRecord.of("t", "v")).join());
    }

    @Test
    void aRecordAfterTheHookCausesAWarning() {
        exit.flush();

        assertThat(logOfSend()).anyMatch(line -> line.contains("while the JVM ends"));
    }

    @Test
    void aCloseAfterTheHookPreventsTheWarning() {
        exit.flush();
        exit.noteClose();

        assertThat(logOfSend()).isEmpty();
    }

    @Test
    void theHookWaitsForACloseThatHasBegun() throws InterruptedException {
        exit.noteClose();
        Thread hook = new Thread(exit::flush);
        hook.start();

        assertThat(logOfSend()).isEmpty();
        assertThat(hook.isAlive()).isTrue();

        exit.unregister();
        hook.join();
    }
}
