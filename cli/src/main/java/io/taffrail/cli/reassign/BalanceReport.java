// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.ReassignmentPlan;
import io.taffrail.client.control.AdminReply;
import java.io.IOException;
import java.util.Set;

/** Display of a plan that would balance the cluster. */
record BalanceReport(AdminReply<ReassignmentPlan> reply, Streams streams) {
    void showAsText() throws IOException {
        if (!plan().reassignments().isEmpty()) {
            TextTable table = new TextTable("PARTITION", "TO");
            for (PartitionReassignment each : plan().reassignments()) {
                table.row(each.partition(), ReassignmentRunner.ids(each.target().orElseThrow()));
            }
            table.writeTo(streams.out());
            streams.out().write('\n');
        }
        brokers().writeTo(streams.out());
        summarize();
    }

    /** Shows the plan as JSON. By default it has only the fields that {@code --file} needs. */
    void showAsJson(boolean withBytes) throws IOException {
        ProtoJson.printWithout(
                streams.out(), reply, withBytes ? Set.of() : Set.of("brokers", "warnings"));
        if (!withBytes) {
            brokers().lines().forEach(streams.err()::println);
        }
        summarize();
    }

    /** Says what the plan could not do. */
    void warn() {
        plan().warnings().forEach(warning -> streams.err().println("warning: " + warning));
    }

    void sayThatNothingMoves() {
        streams.err()
                .println(
                        plan().warnings().isEmpty()
                                ? "nothing to move: replicas and leaders are already balanced"
                                : "nothing can be moved at present");
    }

    private ReassignmentPlan plan() {
        return reply.value();
    }

    private TextTable brokers() {
        TextTable table = new TextTable("BROKER", "BYTES BEFORE", "BYTES AFTER", "TO COPY");
        for (ReassignmentPlan.BrokerBytes broker : plan().brokers()) {
            table.row(
                    broker.brokerId(),
                    broker.beforeBytes(),
                    broker.afterBytes(),
                    broker.incomingBytes());
        }
        return table;
    }

    private void summarize() {
        warn();
        streams.err()
                .println(
                        "dry run: partitions to change: %d, replicas to copy: %d"
                                .formatted(
                                        plan().reassignments().size(), plan().movedReplicaCount()));
    }
}
