// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.libraries;

import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.NewTopic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Application of a user of the Java client. Arguments: address, CA file, token file, new topic. */
public final class Application {
    public static void main(String[] arguments) {
        Credentials credentials =
                Credentials.NONE.withCa(Path.of(arguments[1])).withTokenFile(Path.of(arguments[2]));
        TaffrailClient client;
        try {
            client =
                    TaffrailClient.connect(
                            ClientSettings.of(arguments[0]).withCredentials(credentials));
        } catch (TaffrailException e) {
            System.out.println("connect failed: " + e.getMessage());
            return;
        }
        try (client) {
            use(client, arguments[3]);
        }
    }

    private static void use(TaffrailClient client, String topic) {
        try {
            TaffrailClient.await(client.admin().describeTopic(topic));
        } catch (TaffrailException e) {
            System.out.println(e.reason().orElseThrow());
        }
        TaffrailClient.await(client.admin().createTopic(NewTopic.named(topic)));
        TaffrailClient.await(
                client.newProducer().send(ProducerRecord.of(topic, "x".repeat(500_000))));
        GroupConsumer member = client.newGroupConsumer(topic, List.of(topic));
        System.out.println("read " + member.poll(Duration.ofSeconds(60)).get(0).value().length);
        member.commit();
        GlobalOpenTelemetry.set(OpenTelemetry.noop()); // throws if the client has set it
        System.out.println(client.newProducer().getClass().getSimpleName());
    }

    private Application() {}
}
