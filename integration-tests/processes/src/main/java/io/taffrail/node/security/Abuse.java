// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.client.Credentials;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;

/** Ways in which a client occupies a node's memory. Each would take several hundred megabytes. */
public enum Abuse {
    UNFINISHED_REQUESTS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            for (int i = 0; i < 600; i++) {
                node.call("Append");
                node.send(new byte[900_000], 1, false);
            }
        }
    },
    /** Data behind the last message that a handler asks for. */
    UNWANTED_REQUESTS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            for (int i = 0; i < 600; i++) {
                node.call("Fetch");
                node.send(open(1, Anchor.ANCHOR_LATEST), 0, false);
                node.send(new byte[] {-1}, 0, false);
                node.send(new byte[900_000], 1, false);
            }
        }
    },
    UNREAD_STREAMS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            for (int i = 0; i < 1_000; i++) {
                node.call("Fetch");
                node.send(open(1, Anchor.ANCHOR_EARLIEST), 0, false);
            }
        }
    },
    UNREAD_ANSWERS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            byte[] read =
                    ReadRequest.newBuilder()
                            .setTopic(TOPIC)
                            .setStart(StartPosition.newBuilder().setAnchor(Anchor.ANCHOR_EARLIEST))
                            .build()
                            .toByteArray();
            for (int i = 0; i < 1_000; i++) {
                node.call("Read");
                node.send(read, 0, false);
                node.halfClose();
            }
        }
    },
    STREAMS_AND_SLOTS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            List<byte[]> opens =
                    IntStream.rangeClosed(1, 20)
                            .mapToObj(slot -> open(slot, Anchor.ANCHOR_LATEST))
                            .toList();
            for (int i = 0; i < 9_000; i++) {
                node.call("Fetch");
                node.sendAll(opens);
            }
        }
    },
    ENDLESS_HEADERS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            for (int i = 0; i < 300; i++) {
                node.call(
                        "Append",
                        Collections.nCopies(10_000, "x".repeat(100)).toArray(String[]::new));
            }
        }
    },
    /** Small requests that are large after decompression, in calls that never end. */
    COMPRESSED_REQUESTS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            ByteArrayOutputStream packed = new ByteArrayOutputStream();
            try (OutputStream gzip = new GZIPOutputStream(packed)) {
                WatchTopicsRequest.newBuilder()
                        .addTopics("x".repeat(1 << 20))
                        .build()
                        .writeTo(gzip);
            }
            for (int i = 0; i < 600; i++) {
                node.call("WatchTopics", "grpc-encoding", "gzip");
                node.send(packed.toByteArray(), 0, true);
                node.halfClose();
            }
        }
    },
    /** Small requests that are large after parsing. */
    TINY_FIELDS {
        @Override
        public void commit(RudeConnection node) throws IOException {
            byte[] request =
                    WatchTopicsRequest.newBuilder()
                            .addAllTopics(Collections.nCopies(10_000, "x"))
                            .build()
                            .toByteArray();
            for (int i = 0; i < 600; i++) {
                node.call("WatchTopics");
                node.send(request, 0, false);
                node.halfClose();
            }
        }
    };

    /** Topic that they use. It must have large records. */
    public static final String TOPIC = "abused";

    /** Misbehaves on a connection. Throws if the node closes it. */
    public abstract void commit(RudeConnection node) throws IOException;

    /** Creates the topic, and returns a client that may read and write it. */
    public static Credentials prepare(SecuredNode node) throws IOException {
        node.createTopics(TOPIC);
        node.allow("cert:rude read topic:" + TOPIC, "cert:rude write topic:" + TOPIC);
        try (Producer producer = node.client(node.administrator()).newProducer()) {
            for (int i = 0; i < 5; i++) {
                producer.send(ProducerRecord.of(TOPIC, new byte[900_000])).join();
            }
        }
        return node.authority().issueClient("rude");
    }

    static AppendRequest emptyRecords(int count) {
        return AppendRequest.newBuilder()
                .setTopic(TOPIC)
                .addAllRecords(Collections.nCopies(count, NewRecord.getDefaultInstance()))
                .build();
    }

    private static byte[] open(int slot, Anchor start) {
        return FetchRequest.newBuilder()
                .setSlot(slot)
                .setOpen(
                        FetchOpen.newBuilder()
                                .setTopic(TOPIC)
                                .setStart(StartPosition.newBuilder().setAnchor(start)))
                .build()
                .toByteArray();
    }
}
