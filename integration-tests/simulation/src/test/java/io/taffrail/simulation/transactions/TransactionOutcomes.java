// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.api.v1.Writer;
import io.taffrail.simulation.SimWorld;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Transactions of a simulated cluster, with all that clients have learned about them. The numbers
 * in its messages are the invariants of docs/internals/testing.md.
 */
final class TransactionOutcomes {
    private final SimWorld world;
    private final Map<Writer, String> names = new LinkedHashMap<>();
    private final Set<Writer> fenced = new HashSet<>();
    private final Map<String, Sent> byValue = new LinkedHashMap<>();
    private final Map<Sent, Boolean> isCommitted = new LinkedHashMap<>();
    private final List<Sent> sent = new ArrayList<>();
    private final Map<SimTransactions.Output, NavigableMap<Long, String>> read = new HashMap<>();
    private long position;

    /**
     * Transaction that has the same values in each output.
     *
     * @param input offset of the input that it processes
     * @param late whether its writer was already fenced when it began
     */
    record Sent(Writer writer, int number, List<String> values, OptionalLong input, boolean late) {}

    TransactionOutcomes(SimWorld world) {
        this.world = world;
    }

    private void require(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            world.failed("invariant", new AssertionError(otherwise.get()));
        }
    }

    /** Returns the writers that are known to have been opened. */
    List<Writer> writers() {
        return List.copyOf(names.keySet());
    }

    /**
     * Called with the answer to OpenWriter.
     *
     * @param earlier result of {@link #writers} before the call
     */
    void opened(Writer writer, String name, List<Writer> earlier) {
        earlier.stream()
                .filter(other -> !name.isEmpty() && names.get(other).equals(name))
                .forEach(fenced::add);
        names.put(writer, name);
    }

    /** Returns the group's position, as far as clients know it. */
    long position() {
        return position;
    }

    Sent begin(Writer writer, int number, int records, OptionalLong input) {
        List<String> values =
                IntStream.range(0, records).mapToObj(i -> sent.size() + "." + i).toList();
        Sent transaction = new Sent(writer, number, values, input, fenced.contains(writer));
        sent.add(transaction);
        values.forEach(value -> byValue.put(value, transaction));
        return transaction;
    }

    void answered(Sent transaction, boolean committed) {
        Boolean before = isCommitted.put(transaction, committed);
        require(
                before == null || before == committed,
                () -> "1, 3: both committed and aborted: " + transaction);
        if (committed && before == null) {
            world.note("committed: " + transaction.values());
            require(!transaction.late(), () -> "4: a fenced writer has committed " + transaction);
            transaction.input().ifPresent(offset -> position = Math.max(position, offset + 1));
        }
    }

    void closed(Writer writer, int committedCount) {
        sent.stream()
                .filter(transaction -> transaction.writer().equals(writer))
                .forEach(transaction ->
                        answered(transaction, transaction.number() < committedCount));
    }

    /** Called for each record that a reader gets. Its transaction must be committed. */
    void read(SimTransactions.Output output, long offset, String value) {
        answered(byValue.get(value), true);
        String before = readIn(output).put(offset, value);
        require(
                before == null || before.equals(value),
                () -> "5: %s has %s and %s at offset %d".formatted(output, before, value, offset));
    }

    private NavigableMap<Long, String> readIn(SimTransactions.Output output) {
        return read.computeIfAbsent(output, none -> new TreeMap<>());
    }

    private List<Sent> committed() {
        return sent.stream().filter(each -> isCommitted.getOrDefault(each, false)).toList();
    }

    /** Checks the values of a whole partition, once all outcomes are known. */
    void checkComplete(SimTransactions.Output output, List<String> found) {
        List<String> wanted = committed().stream().flatMap(each -> each.values().stream()).toList();
        Collection<String> everRead = readIn(output).values();
        require(
                Set.copyOf(everRead).size() == everRead.size(),
                () -> "1: %s repeats a record: %s".formatted(output, everRead));
        require(
                lastByWriter(wanted).equals(lastByWriter(found)),
                () ->
                        "4, 5: expected the last values of %s in %s, found %s"
                                .formatted(wanted, output, found));
        require(
                output.isCompacted()
                        || (found.size() == wanted.size() && found.containsAll(wanted)),
                () -> "1: expected %s in %s, found %s".formatted(wanted, output, found));
    }

    private Map<Writer, String> lastByWriter(List<String> values) {
        return values.stream()
                .collect(
                        Collectors.toMap(
                                value -> byValue.get(value).writer(),
                                value -> value,
                                (earlier, later) -> later));
    }

    /** Checks the inputs of the committed transactions, once all outcomes are known. */
    void checkCommitted() {
        long[] inputs =
                committed().stream()
                        .flatMapToLong(each -> each.input().stream())
                        .sorted()
                        .toArray();
        require(
                Arrays.equals(inputs, LongStream.range(0, position).toArray()),
                () -> "2: the committed inputs are " + Arrays.toString(inputs));
    }
}
