// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.NodeProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Sender of the requests in {@code console.txt}. A line is {@code STATUS GET PATH} or {@code STATUS
 * POST PATH [FORM]}.
 */
final class ConsoleRoutes {
    private ConsoleRoutes() {}

    /**
     * Creates the topics, the group and the queues that the lines name, and returns the lines with
     * the console's statuses.
     */
    static SortedSet<String> answers(String url, NodeProcess node, SortedSet<String> lines)
            throws Exception {
        Offer.storeAndRead(node, "released-console");
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            TaffrailClient.await(client.admin().createTopic(NewTopic.named("released-unused")));
            Offer.createQueue(client, "released-unused-queue", "released-console");
        }
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        SortedSet<String> answers = new TreeSet<>();
        for (String line : lines) {
            String[] words = line.split(" ", -1);
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + words[2]));
            if (words[1].equals("POST")) {
                request.header("Origin", url)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(BodyPublishers.ofString(words.length > 3 ? words[3] : ""));
            }
            int status = http.send(request.build(), BodyHandlers.discarding()).statusCode();
            answers.add(status + line.substring(words[0].length()));
        }
        return answers;
    }
}
