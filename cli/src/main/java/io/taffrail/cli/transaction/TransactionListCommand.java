// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.transaction;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.group.GroupName;
import io.taffrail.client.admin.OpenTransaction;
import io.taffrail.client.admin.TransactionListing;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail transaction list}. */
@Command(
        name = "list",
        description =
                "List the open transactions, the oldest first, with a row for each partition. Readers of that partition wait at the first offset.")
final class TransactionListCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            converter = GroupName.class,
            description = "List only the transactions of GROUP.")
    private String groupId = "";

    TransactionListCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        AdminReply<TransactionListing> reply =
                connection.ask(admin -> admin.transactions().list(groupId));
        TransactionListing listing = reply.value();
        if (output.json()) {
            WriterLines.print(
                    streams.out(),
                    reply,
                    "transactions",
                    listing.transactions().stream().map(OpenTransaction::writerId).toList());
        } else {
            table(listing).writeTo(streams.out());
        }
        if (listing.truncated()) {
            streams.err()
                    .println(
                            "the list is incomplete: each broker lists only its oldest transactions");
        }
        for (int brokerId : listing.unreachableBrokerIds()) {
            streams.err().println("the list is incomplete: broker " + brokerId + " did not answer");
        }
        return ExitCode.OK;
    }

    private static TextTable table(TransactionListing listing) {
        TextTable table =
                new TextTable(
                        "WRITER",
                        "GROUP",
                        "NUMBER",
                        "TOPIC",
                        "PARTITION",
                        "FIRST OFFSET",
                        "RECORDS",
                        "AGE");
        for (OpenTransaction open : listing.transactions()) {
            table.row(
                    WriterIds.format(open.writerId()),
                    open.groupId(),
                    open.number(),
                    open.partition().topic(),
                    open.partition().partition(),
                    open.firstOffset(),
                    open.recordCount(),
                    TextTable.time(open.age()));
        }
        return table;
    }
}
