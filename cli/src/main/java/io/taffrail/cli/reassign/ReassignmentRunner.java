// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.ReassignmentResult;
import io.taffrail.client.admin.ReassignmentStatus;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.ReassignmentCalls;
import io.taffrail.client.control.RemoteAdmin;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** Starts, cancels and lists partition reassignments for a command, and prints the results. */
final class ReassignmentRunner {
    /** Largest number of reassignments in one request. */
    private static final int AT_ONCE = 10_000;

    private final ReassignmentCalls calls;
    private final Streams streams;
    private final boolean asJson;

    ReassignmentRunner(Admin admin, Streams streams, boolean asJson) {
        this.calls = RemoteAdmin.of(admin).reassignments();
        this.streams = streams;
        this.asJson = asJson;
    }

    /**
     * Starts or cancels reassignments. If there are none, sets only the throttle.
     *
     * @return whether all were accepted
     */
    boolean begin(List<PartitionReassignment> wanted, OptionalLong throttle, boolean dryRun)
            throws IOException {
        if (wanted.isEmpty() && throttle.isEmpty()) {
            streams.err().println("there are no reassignments to start or cancel");
            return true;
        }
        Map<PartitionRef, AdminReply<ReassignmentResult>> results = new LinkedHashMap<>();
        for (int from = 0; from == 0 || from < wanted.size(); from += AT_ONCE) {
            List<PartitionReassignment> some =
                    wanted.subList(from, Math.min(wanted.size(), from + AT_ONCE));
            results.putAll(TaffrailClient.await(calls.reassign(some, throttle, dryRun)));
        }
        return show(List.copyOf(results.values()), dryRun);
    }

    private boolean show(List<AdminReply<ReassignmentResult>> results, boolean dryRun)
            throws IOException {
        if (asJson) {
            ProtoJson.print(streams.out(), results, ReassignmentResult::error);
        }
        long refused = 0;
        long moving = 0;
        for (ReassignmentResult result : AdminReply.values(results)) {
            if (result.error().isPresent()) {
                refused++;
                streams.err().println(result.error().get().getMessage());
            } else if (result.status().isPresent()) {
                moving++;
            }
        }
        streams.err().println(summary(results.size(), refused, moving, dryRun));
        return refused == 0;
    }

    private static String summary(int all, long refused, long moving, boolean dryRun) {
        if (all == 0) {
            return dryRun ? "dry run: the throttle would be set" : "the throttle is set";
        }
        String others = refused > 0 ? ", rejected: " + refused : "";
        return dryRun
                ? "dry run: would be in progress: " + moving + " of " + all + others
                : "reassignments in progress: " + moving + " of " + all + others;
    }

    /** Shows reassignments that are in progress. */
    void list(List<AdminReply<ReassignmentStatus>> underWay) throws IOException {
        if (asJson) {
            ProtoJson.print(streams.out(), underWay);
            return;
        }
        if (underWay.isEmpty()) {
            streams.err().println("no reassignments in progress");
            return;
        }
        TextTable table =
                new TextTable(
                        "PARTITION", "REPLICAS", "ADDS", "REMOVES", "COPIED", "TO GO", "THROTTLE");
        for (ReassignmentStatus status : AdminReply.values(underWay)) {
            table.row(
                    status.partition(),
                    ids(status.brokerIds()),
                    ids(status.addingBrokerIds()),
                    ids(status.removingBrokerIds()),
                    cell(status.copiedBytes()),
                    cell(status.remainingBytes()),
                    cell(status.throttleBytesPerSecond()));
        }
        table.writeTo(streams.out());
    }

    static String ids(List<Integer> brokerIds) {
        return brokerIds.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    private static Object cell(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : "";
    }
}
