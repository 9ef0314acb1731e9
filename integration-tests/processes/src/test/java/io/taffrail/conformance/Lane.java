// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One adapter for each library. Cases that run at the same time need different lanes, because the
 * log and the open resources that they check belong to a whole adapter. For one thread at a time.
 */
final class Lane implements AutoCloseable {
    private final Map<Library, Adapter> adapters = new LinkedHashMap<>();

    /**
     * Starts the adapters, and connects each of them once. The first connection loads much code,
     * and could exceed its time limit while other cases run.
     */
    void start(List<Library> libraries, String bootstrap) throws IOException {
        for (Library library : libraries) {
            adapters.put(library, library.start());
        }
        for (Adapter adapter : adapters.values()) {
            Client client = new Client(adapter, "first", "none");
            client.call("connect", "bootstrap", bootstrap, "options", Json.of());
            client.close();
        }
    }

    /**
     * Runs a case, and returns the failures by the names of the libraries. A library that this lane
     * does not have gets an adapter for this case only.
     */
    Map<String, Throwable> play(Round round, List<Library> libraries) throws Exception {
        Map<Library, Adapter> players = new LinkedHashMap<>();
        Map<String, Throwable> failures;
        try {
            for (Library library : libraries) {
                Adapter adapter = adapters.get(library);
                players.put(library, adapter == null ? library.start() : adapter);
            }
            failures = round.play(players);
        } finally {
            players.keySet().removeAll(adapters.keySet());
            players.values().forEach(Adapter::close);
            round.clear();
        }
        for (Library library : List.copyOf(adapters.keySet())) {
            if (failures.containsKey(library.name())) { // its clients and members still run
                adapters.put(library, library.start()).close();
            }
        }
        return failures;
    }

    @Override
    public void close() {
        adapters.values().forEach(Adapter::close);
    }
}
