// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.examples;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.TaffrailClient;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Example from the package documentation. Run it in several processes, and they share the records.
 * A test checks that both are the same.
 */
public final class SharedWork {
    private SharedWork() {}

    public static void run(
            String bootstrap, BooleanSupplier running, Consumer<ConsumerRecord> application) {
        // begin
        try (TaffrailClient client = TaffrailClient.connect(bootstrap);
                GroupConsumer consumer = client.newGroupConsumer("billing", List.of("orders"))) {
            while (running.getAsBoolean()) {
                for (ConsumerRecord order : consumer.poll(Duration.ofSeconds(1))) {
                    application.accept(order);
                } // the next poll commits these records
            }
            consumer.commit(); // the records of the last poll
        }
        // end
    }
}
