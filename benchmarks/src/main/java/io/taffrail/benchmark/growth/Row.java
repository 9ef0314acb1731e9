// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;

/** Line of the result: an operation, and how its cost for one item is measured. */
record Row(String name, String unit, Cost cost) {
    interface Cost {
        double at(Site site, int size) throws Exception;
    }

    /** Operation that returns whether the node's answer was right. */
    interface Operation {
        boolean run(Site site, int size) throws Exception;
    }

    /** Returns the row of an operation about one item. */
    static Row one(String name, Operation operation) {
        return adding(name, Integer.MAX_VALUE, operation);
    }

    /** Limits the calls of each round, for an operation that leaves an item behind. */
    static Row adding(String name, int calls, Operation operation) {
        return new Row(
                name,
                "us",
                (site, size) -> site.cpu().perCall(calls, () -> operation.run(site, size)));
    }

    /** Returns the row of an operation about all items. */
    static Row all(String name, Operation operation) {
        return total(name, one(name, operation).cost());
    }

    static Row total(String name, Cost micros) {
        return new Row(name, "us", (site, size) -> micros.at(site, size) / size);
    }

    /** Returns the row of a node without requests. The operation checks it afterwards. */
    static Row idle(String name, Operation check) {
        return new Row(
                name,
                "us/s",
                (site, size) -> {
                    var _ = site.cpu().rate(1_000); // the work of filling the node ends
                    double rate = site.cpu().rate(2_000);
                    verify(check.run(site, size), "%s: wrong answer", name);
                    return rate / size;
                });
    }

    /** Returns the row of a start after SIGKILL, until the operation has its answer. */
    static Row restart(String name, Operation first) {
        return total(
                name,
                (site, size) -> {
                    site.node.kill();
                    site.node.start();
                    verify(first.run(site, size), "%s: wrong answer", name);
                    return site.cpu().sinceStart();
                });
    }
}
