// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.TaffrailException;
import java.io.IOException;
import java.util.List;

/**
 * Runs a command's work once for each topic, group or queue that the user has named, and stops at
 * the first failure.
 */
public final class PerNameRunner {
    private PerNameRunner() {}

    /** Work for one name. */
    public interface Work {
        void run(String name) throws IOException;
    }

    /**
     * Runs the work once for each name, in order. Stops at the first failure, because the other
     * names may be mistakes too, and says which names it has left out.
     */
    public static void run(Streams streams, List<String> names, Work work) throws IOException {
        List<String> distinct = names.stream().distinct().toList();
        for (int n = 0; n < distinct.size(); n++) {
            try {
                work.run(distinct.get(n));
            } catch (TaffrailException | CommandFailedException e) {
                List<String> rest = distinct.subList(n + 1, distinct.size());
                if (!rest.isEmpty()) {
                    streams.err()
                            .println(
                                    "stopped at '%s', and did nothing for '%s'"
                                            .formatted(distinct.get(n), String.join("', '", rest)));
                }
                throw e;
            }
        }
    }

    /** Runs work that prints, as {@link #run} does, with a blank line between two tables. */
    public static void show(Streams streams, OutputOption output, List<String> names, Work work)
            throws IOException {
        run(
                streams,
                names,
                name -> {
                    if (!output.json() && !name.equals(names.get(0))) {
                        streams.out().write('\n');
                    }
                    work.run(name);
                });
    }
}
