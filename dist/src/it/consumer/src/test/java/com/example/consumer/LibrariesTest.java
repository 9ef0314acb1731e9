// SPDX-License-Identifier: Apache-2.0
package com.example.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogEnvironment;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the Java client and the log store with no more than their Maven dependencies. */
class LibraryVersionCheckTest {
    @Test
    void logStoreAppendsRecords(@TempDir Path folder) throws Exception {
        NioFileSystem files = new NioFileSystem();
        LogEnvironment environment =
                new LogEnvironment(
                        files,
                        Clock.SYSTEM,
                        Runnable::run,
                        new DiskReserve(files, folder, Clock.SYSTEM, 0),
                        LogListener.NONE);
        TopicPartition partition = new TopicPartition("orders", new TopicId(1, 2), 0);
        try (PartitionLog log =
                PartitionLog.open(
                        environment,
                        folder.resolve("log"),
                        partition,
                        LogConfig.DEFAULT,
                        OptionalLong.empty())) {
            RecordBatchBuilder batch = new RecordBatchBuilder(Compression.ZSTD);
            batch.append(1000, null, "hello".getBytes(UTF_8), List.of());
            log.appendAsLeader(batch.build(), 0);
            assertEquals(1, log.logEndOffset());
        }
    }

    /**
     * The server is a socket of this test, which receives the first bytes of an HTTP/2 connection.
     */
    @Test
    void clientConnects() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TaffrailClient client =
                        TaffrailClient.connect("127.0.0.1:" + server.getLocalPort())) {
            server.setSoTimeout(30_000);
            Producer producer = client.newProducer();
            var _ = producer.send(ProducerRecord.of("orders", "key", "value"));
            try (Socket connection = server.accept()) {
                connection.setSoTimeout(30_000);
                byte[] preface = connection.getInputStream().readNBytes(14);
                assertEquals("PRI * HTTP/2.0", new String(preface, UTF_8));
            }
            assertThrows(TaffrailException.class, () -> producer.close(Duration.ZERO));
        }
    }
}
