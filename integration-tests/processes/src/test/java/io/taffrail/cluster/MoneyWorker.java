// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.TransactionalProducer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** Process that turns each transfer into a debit and a credit, until it is killed. */
public final class MoneyWorker {
    public static final String GROUP = "bank";
    public static final String TRANSFERS = "transfers";
    public static final String POSTINGS = "postings";

    /** Every so many transfers are padded, so that their transactions use the streams. */
    private static final int LARGE = 50;

    private MoneyWorker() {}

    public static void main(String[] arguments) {
        var orphaned = ProcessHandle.current().parent().orElseThrow().onExit();
        var unusedHalt = orphaned.thenRun(() -> Runtime.getRuntime().halt(1));
        TaffrailClient client = TaffrailClient.connect(arguments[0]);
        GroupConsumer consumer =
                client.newGroupConsumer(
                        GROUP,
                        List.of(TRANSFERS),
                        GroupConsumerSettings.defaults().withAutoCommit(false));
        TransactionalProducer producer = client.newTransactionalProducer(consumer);
        for (int round = 0; ; round++) {
            byte[] transaction = UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8);
            try {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(transfer -> post(transfer, transaction, producer));
                if (round % 3 == 0) {
                    producer.commit();
                } else {
                    var _ = producer.commitAsync();
                }
            } catch (TaffrailException e) {
                System.out.println(e.getMessage());
                producer.abort();
            }
        }
    }

    public static void post(
            ConsumerRecord transfer, byte[] transaction, TransactionalProducer producer) {
        int id = Integer.parseInt(new String(transfer.value(), StandardCharsets.UTF_8));
        byte[] padding = new byte[id % LARGE == 0 ? 40_000 : 0];
        for (String posting : postingsOf(id)) {
            String account = posting.split(" ", -1)[1];
            producer.send(
                    ProducerRecord.of(POSTINGS, account, posting)
                            .withHeader("transaction", transaction)
                            .withHeader("padding", padding));
        }
    }

    /** Returns the postings of a transfer: its id, an account and an amount. */
    static List<String> postingsOf(int id) {
        int amount = 1 + id % 97;
        return List.of(
                id + " " + id % 11 + " " + -amount,
                id + " " + (id + 1 + id % 7) % 11 + " " + amount);
    }
}
