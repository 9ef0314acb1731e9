// SPDX-License-Identifier: Apache-2.0
/**
 * This is the Java client for Taffrail: producer, consumer and administration. Start with {@link
 * io.taffrail.client.TaffrailClient}:
 *
 * <pre>{@code
 * try (TaffrailClient client = TaffrailClient.connect(bootstrap)) {
 *     Producer producer = client.newProducer();
 *     var sent = producer.send(ProducerRecord.of("greetings", "world", "hello"));
 *     RecordMetadata where = TaffrailClient.await(sent);
 *     System.out.println("stored at " + where.partition() + ", " + where.offset());
 *
 *     Consumer consumer = client.newConsumer();
 *     consumer.assignAll("greetings", StartFrom.earliest());
 *     for (ConsumerRecord each : consumer.poll(Duration.ofSeconds(10))) {
 *         System.out.println(each + ": " + new String(each.value(), UTF_8));
 *     }
 * }
 * }</pre>
 *
 * <p>A {@link io.taffrail.client.Consumer} reads the partitions that the application chooses. To
 * share the records of a topic among several processes, and to continue after a restart, use a
 * {@link io.taffrail.client.GroupConsumer}:
 *
 * <pre>{@code
 * try (TaffrailClient client = TaffrailClient.connect(bootstrap);
 *         GroupConsumer consumer = client.newGroupConsumer("billing", List.of("orders"))) {
 *     while (running.getAsBoolean()) {
 *         for (ConsumerRecord order : consumer.poll(Duration.ofSeconds(1))) {
 *             application.accept(order);
 *         } // the next poll commits these records
 *     }
 *     consumer.commit(); // the records of the last poll
 * }
 * }</pre>
 *
 * <p>Methods that fail throw a {@link io.taffrail.client.TaffrailException}; futures that fail
 * complete with one. The API has no gRPC or protobuf types. It consists of this package, {@link
 * io.taffrail.client.admin} and {@link io.taffrail.client.testing}. The other subpackages are
 * internal and may change at any time.
 */
package io.taffrail.client;
