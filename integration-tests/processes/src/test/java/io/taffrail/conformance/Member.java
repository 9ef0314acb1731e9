// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.workload.Deadline;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** Member of a group in an adapter, with all that its handler has reported. */
final class Member {
    private final Client client;
    private final String name;
    private final List<JsonNode> events;
    private final CompletableFuture<JsonNode> end;

    Member(Client client, String name, List<JsonNode> events, CompletableFuture<JsonNode> end) {
        this.client = client;
        this.name = name;
        this.events = events;
        this.end = end;
    }

    List<JsonNode> events(String kind) {
        return events.stream()
                .filter(event -> event.get("event").asText().equals(kind))
                .map(event -> event.get("record"))
                .toList();
    }

    /** Returns the records that the handler has finished, in its order. */
    List<JsonNode> done() {
        return events("done");
    }

    List<Long> offsets(int partition) {
        return done().stream()
                .filter(record -> record.get("partition").asInt() == partition)
                .map(record -> record.get("offset").asLong())
                .toList();
    }

    void await(String what, Callable<Boolean> condition) throws Exception {
        Deadline.await(what, () -> end.isDone() || condition.call());
        requireMet(what, condition);
    }

    private void requireMet(String what, Callable<Boolean> condition) throws Exception {
        assertThat(condition.call())
                .as("%s, but the member ended: %s", what, end.getNow(null))
                .isTrue();
    }

    void awaitDone(int count) throws Exception {
        String what = count + " records are done";
        Deadline.require(what, () -> end.isDone() || done().size() >= count);
        requireMet(what, () -> done().size() >= count);
    }

    void awaitEvents(String kind, int count) throws Exception {
        await(count + " events '" + kind + "'", () -> events(kind).size() >= count);
    }

    JsonNode stats() {
        return client.call("stats", "member", name);
    }

    /** Commits the record of the first partition that the handler got at this offset. */
    void commitGiven(long offset) {
        client.call("commit", "member", name, "given", true, "partition", 0, "offset", offset);
    }

    boolean hasEnded() {
        return end.isDone();
    }

    void awaitHeld() throws Exception {
        await("the handler has the record 'hold'", () -> !events("held").isEmpty());
    }

    /** Lets the handler finish the record "hold", now and in future. */
    void release() {
        client.call("release", "member", name);
    }

    /** Calls pause, resume or seek. */
    void control(String op, int partition, long offset) {
        client.call(op, "member", name, "partition", partition, "offset", offset);
    }

    /** Calls seek or commit for the first partition, and returns the reason of the error. */
    String refusalOf(String op, long offset) {
        return client.reasonOf(op, "member", name, "partition", 0, "offset", offset);
    }

    /** Waits until the member ends by itself, and returns the reason of its error. */
    String failure() {
        return end.join().path("error").path("reason").asText("no error");
    }

    /** Ends the member after its current record. It must not have failed meanwhile. */
    void stop() {
        if (!end.isDone()) {
            client.call("stop", "member", name);
            Client.succeeded(end);
        }
    }
}
