// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.workload.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Part of one library in a {@link Round}. Its topic and its group have the run's name. */
final class Run {
    private final Round round;
    private final Library library;
    private final Adapter adapter;
    private final List<Client> clients = new CopyOnWriteArrayList<>();
    private final StringBuilder log = new StringBuilder();

    Run(Round round, Library library, Adapter adapter) {
        this.round = round;
        this.library = library;
        this.adapter = adapter;
    }

    String name() {
        return round.name() + "." + library.name();
    }

    Round round() {
        return round;
    }

    Library library() {
        return library;
    }

    /** Returns the nodes and their faults. Fails unless the case runs alone. */
    Stage stage() {
        if (!round.isAlone()) {
            throw new IllegalStateException(
                    round.name() + " could disturb other cases: mark it @Case(alone = true)");
        }
        return round.stage();
    }

    String addressOf(int node) {
        return round.stage().cluster().node(node).api().toString();
    }

    Judge judge() {
        return round.stage().judge();
    }

    void together(Round.Action action) {
        round.together(action);
    }

    /** Creates the run's topic, and connects a client with these options to the three nodes. */
    Client begin(int partitions, Object... options) throws Exception {
        judge().create(name(), partitions);
        return connect(options);
    }

    /** Creates the run's topic with one partition, and connects a client to its leader. */
    Client beginAtLeader(Object... options) throws Exception {
        judge().create(name(), 1);
        int leader = judge().describe(name()).getPartitions(0).getLeaderId();
        return connectTo(addressOf(leader), options);
    }

    Client connect(Object... options) {
        return connectTo(round.stage().cluster().bootstrap(), options);
    }

    Client connectTo(String bootstrap, Object... options) {
        Client client = new Client(adapter, name() + "-" + clients.size(), name());
        client.call("connect", "bootstrap", bootstrap, "options", Json.of(options));
        clients.add(client);
        return client;
    }

    /** Returns the reason for which a client cannot connect. */
    String refusalOf(String bootstrap, Object... options) {
        return new Client(adapter, "refused", name())
                .reasonOf("connect", "bootstrap", bootstrap, "options", Json.of(options));
    }

    /** Appends one batch to the run's topic. */
    void append(int partition, String... values) {
        judge().append(name(), partition, List.of(values));
    }

    void append(int partition, int count) {
        judge().append(name(), partition, numbered("v", count));
    }

    List<Long> committed() throws Exception {
        return judge().committed(name());
    }

    void awaitCommitted(Long... offsets) throws Exception {
        Deadline.await(
                "the group is at " + List.of(offsets), () -> committed().equals(List.of(offsets)));
    }

    /** Returns all that the package has logged in this run. */
    String log() {
        adapter.takeLog().forEach(line -> log.append(line).append('\n'));
        return log.toString();
    }

    void awaitLogged(String phrase) throws Exception {
        Deadline.await("the log says '" + phrase + "'", () -> log().contains(phrase));
    }

    /** Returns the limits of a batch or a poll. */
    static JsonNode lists(int maxRecords, int maxWaitMs) {
        return Json.of("maxRecords", maxRecords, "maxWaitMs", maxWaitMs);
    }

    List<Client> clients() {
        return clients;
    }

    /** Closes all clients, and checks that the package leaves no thread or handle behind. */
    void finish() throws Exception {
        for (Client client : clients) {
            client.close();
        }
        if (!library.isJava()) {
            AtomicReference<JsonNode> left = new AtomicReference<>();
            Deadline.isMet(
                    Duration.ofSeconds(20),
                    () -> {
                        left.set(adapter.start("resources", Json.of()).join().get("open"));
                        return left.get().isEmpty();
                    });
            assertThat(left.get()).as("left after close").isEmpty();
        }
        System.out.print(log()); // which also keeps it from the next run
    }

    /** Returns "prefix0", "prefix1" and so on. */
    static List<String> numbered(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }

    static List<Long> range(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }
}
