// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.FormatMethod;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.logstore.PartitionLog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The six invariants of docs/internals/testing.md. They see the committed log of the coordinator,
 * the answers to clients, and the records that readers get. They do not know the planted bug.
 */
final class TransactionInvariants {
    private final ModelWorld world;
    private final Set<Transaction> committed = new LinkedHashSet<>();
    private final Set<Answer> answers = new LinkedHashSet<>();
    private final Map<Long, Integer> committedCounts = new HashMap<>();

    /** First writer of the process that has opened a writer, by the id of that writer. */
    private final Map<Long, Long> processes = new HashMap<>();

    private final Map<String, Long> holders = new HashMap<>(); // of names
    private final Set<Long> fenced = new HashSet<>();
    private final Set<Integer> everRead = new TreeSet<>();
    private final Map<Integer, ReadSoFar> partitions = new TreeMap<>();
    private GroupTable table = GroupTable.EMPTY;
    private long inputs;
    private long lastCommitMs;

    /** Broken invariant. */
    static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1;

        Violation(String message) {
            super(message);
        }
    }

    private record Answer(Transaction request, Transaction.Outcome outcome) {}

    /** Records of a partition below {@code endOffset}, as their first reader got them. */
    private static final class ReadSoFar {
        private final NavigableMap<Long, Integer> values = new TreeMap<>();
        private long endOffset;
    }

    TransactionInvariants(ModelWorld world) {
        this.world = world;
    }

    @FormatMethod
    private static void require(boolean holds, String message, Object... arguments) {
        if (!holds) {
            throw new Violation(String.format(message, arguments));
        }
    }

    /** Called for each batch of the coordinator's log, once it is committed. */
    void committed(ModelGroup.Batch batch) {
        if (batch.cause() instanceof CoordinatorEvent.OpenWriter open
                && batch.records().stream()
                        .anyMatch(record -> record.key().equals(open.writerId()))) {
            opened(open.writerId(), open.terms());
        }
        batch.committed().ifPresent(this::committed);
        for (GroupRecord record : batch.records()) {
            table = table.apply(record);
        }
    }

    private void opened(long writerId, WriterOptions terms) {
        long process = processes.getOrDefault(terms.replaces(), writerId);
        processes.put(writerId, process);
        fenced.add(terms.replaces());
        Long holder = terms.name().isEmpty() ? null : holders.put(terms.name(), writerId);
        if (holder == null) {
            return;
        }
        fenced.add(holder);
        if (terms.replaces() != 0
                && processes.get(holder) != process
                && table.writers().find(holder).isPresent()) {
            fenced.add(writerId); // a stalled process has taken the name back
        }
    }

    private void committed(Transaction request) {
        world.note("committed: " + request.id() + " " + request.values());
        require(
                !fenced.contains(request.writerId()),
                "4: a fenced writer has committed %s",
                request);
        int expected = committedCounts.merge(request.writerId(), 1, Integer::sum) - 1;
        require(
                request.number() == expected,
                "4: expected a commit of number %d, found %s",
                expected,
                request);
        request.input()
                .ifPresent(move -> {
                    require(
                            move.to().grant() == claim().grant(),
                            "4: an old grant has committed %s",
                            request);
                    require(
                            move.fromOffset() == inputs,
                            "2: expected a commit of input %d, found %s",
                            inputs,
                            request);
                    inputs++;
                });
        committed.add(request);
        lastCommitMs = world.nowMs();
    }

    private GroupPartitionEntry claim() {
        return table.claim(ModelCluster.GROUP, ModelCluster.INPUT).orElseThrow();
    }

    /** Called when a member gets the group's position. */
    void positionIs(long offset) {
        require(
                offset == inputs,
                "2: the position is %d, but %d inputs are committed",
                offset,
                inputs);
    }

    void answered(Transaction request, Transaction.Outcome outcome) {
        if (outcome != Transaction.Outcome.UNKNOWN) {
            answers.add(new Answer(request, outcome));
        }
    }

    /** Called for each read from a present or former leader. */
    void read(ModelReplica.Read read) {
        everRead.addAll(read.values().values());
        if (world.isUnclean()) {
            return;
        }
        ReadSoFar known = partitions.computeIfAbsent(read.partition(), none -> new ReadSoFar());
        known.values.putAll(read.values().tailMap(known.endOffset));
        known.endOffset = Math.max(known.endOffset, read.endOffset());
        Map<Long, Integer> expected = known.values.subMap(read.fromOffset(), read.endOffset());
        require(
                read.compacted()
                        ? expected.entrySet().containsAll(read.values().entrySet())
                        : expected.equals(read.values()),
                "5: one reader got %s, and another %s",
                expected,
                read);
    }

    /** Checks a read of a compacted replica from its start. */
    void checkTable(ModelReplica.Read read) {
        read(read);
        Map<Integer, Integer> expected =
                lastByKey(partitions.get(read.partition()).values.headMap(read.endOffset()));
        Map<Integer, Integer> found = lastByKey(read.values());
        require(
                expected.equals(found),
                "5: expected the last values %s after compaction, found %s",
                expected,
                found);
    }

    private static Map<Integer, Integer> lastByKey(SortedMap<Long, Integer> values) {
        Map<Integer, Integer> last = new TreeMap<>();
        values.values().forEach(value -> last.put(Transaction.keyOf(value), value));
        return last;
    }

    /** Checks a history whose faults and clients have ended. */
    void checkEnd(List<ModelPartition> ended) {
        for (Answer answer : answers) {
            require(
                    committed.contains(answer.request)
                            == (answer.outcome == Transaction.Outcome.COMMITTED),
                    "3: a false answer: %s",
                    answer);
        }
        positionIs(claim().position().offset());
        for (ModelPartition partition : ended) {
            for (ModelReplica replica : partition.replicas()) {
                PartitionLog log = replica.log();
                require(
                        replica.visibility().endOffset() == log.logEndOffset(),
                        "6: readers of %s wait for %s",
                        log.partition(),
                        log.openTransactions());
                read(replica.read(0));
            }
        }
        table.writers()
                .all()
                .values()
                .forEach(writer ->
                        require(writer.unmarked().isEmpty(), "6: shares stay listed: %s", writer));
        checkRecords(ended);
        require(
                inputs > 0 && lastCommitMs > ModelWorld.FAULTS_END_MS,
                "6: nothing was committed after the faults");
    }

    private void checkRecords(List<ModelPartition> ended) {
        Set<Integer> wanted =
                committed.stream()
                        .flatMap(request -> request.values().stream())
                        .collect(Collectors.toCollection(TreeSet::new));
        require(
                wanted.containsAll(everRead),
                "1: readers got records that are not committed: %s",
                Sets.difference(everRead, wanted));
        Stream<SortedMap<Long, Integer>> logs =
                world.isUnclean()
                        ? ended.stream()
                                .map(partition -> partition.leader().replica().read(0).values())
                        : partitions.values().stream().map(known -> known.values);
        Set<Integer> once = new HashSet<>();
        logs.flatMap(values -> values.values().stream())
                .forEach(value -> require(once.add(value), "1: record %d is repeated", value));
        require(
                world.isUnclean() || once.equals(wanted),
                "1: committed records are lost: %s",
                Sets.difference(wanted, once));
    }
}
