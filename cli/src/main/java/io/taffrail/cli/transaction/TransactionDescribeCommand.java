// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.transaction;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.group.GroupName;
import io.taffrail.client.admin.WriterDescription;
import io.taffrail.client.admin.WriterListing;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code taffrail transaction describe}. */
@Command(
        name = "describe",
        description =
                "Show the writers of a group, also those that were closed in the last hour, and why. UNMARKED counts the commits that partitions have not confirmed yet.")
final class TransactionDescribeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(
            paramLabel = "GROUP",
            converter = GroupName.class,
            arity = "0..1",
            description = "The group. Default: all groups.")
    private String groupId = "";

    TransactionDescribeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        AdminReply<WriterListing> reply =
                connection.ask(admin -> admin.transactions().describeWriters(groupId));
        WriterListing listing = reply.value();
        if (output.json()) {
            WriterLines.print(
                    streams.out(),
                    reply,
                    "writers",
                    listing.writers().stream().map(WriterDescription::writerId).toList());
        } else {
            table(listing).writeTo(streams.out());
        }
        if (listing.truncated()) {
            streams.err().println("the list is incomplete: there are more writers");
        }
        return ExitCode.OK;
    }

    private static TextTable table(WriterListing listing) {
        TextTable table =
                new TextTable(
                        "WRITER",
                        "NAME",
                        "MEMBER",
                        "STATE",
                        "CAUSE",
                        "COMMITTED",
                        "UNMARKED",
                        "TIMEOUT",
                        "LAST USED",
                        "GROUP");
        for (WriterDescription writer : listing.writers()) {
            table.row(
                    WriterIds.format(writer.writerId()),
                    writer.name(),
                    writer.memberId(),
                    writer.closedCause().isPresent() ? "closed" : "open",
                    writer.closedCause().orElse(""),
                    writer.committedCount(),
                    writer.unmarkedCount(),
                    TextTable.time(writer.timeout()),
                    writer.usedTime().truncatedTo(ChronoUnit.SECONDS),
                    writer.groupId());
        }
        return table;
    }
}
