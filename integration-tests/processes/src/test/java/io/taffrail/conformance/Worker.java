// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.workload.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Worker of a queue in an adapter.
 *
 * @param ended reply to its command
 */
record Worker(
        Client client, String name, List<JsonNode> events, CompletableFuture<JsonNode> ended) {
    /** Returns its attempts so far, as "value#attempt". */
    List<String> runs() {
        return events.stream()
                .map(event -> event.get("value").asText() + "#" + event.get("attempt"))
                .toList();
    }

    void awaitRuns(int count) throws Exception {
        Deadline.await(name + " has begun " + count + " tasks", () -> events.size() >= count);
    }

    void release() {
        client.call("releaseWork", "worker", name);
    }

    void askToStop() {
        client.call("stopWork", "worker", name);
    }

    void stop() {
        askToStop();
        Client.succeeded(ended);
    }
}
