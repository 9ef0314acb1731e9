// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.controller;

import io.taffrail.cli.AddressOption;
import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.ControllerRef;
import io.taffrail.client.admin.NewController;
import io.taffrail.client.admin.QuorumPeer;
import io.taffrail.client.control.AdminReply;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code taffrail cluster add-controller}. */
@Command(
        name = "add-controller",
        description = {
            "Add a running node to the controllers.",
            "All other controllers must be reachable and up to date. With --replaces, the same"
                    + " change removes another controller."
        })
public final class AddControllerCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "NODE", converter = IdOption.class, description = "The node's id.")
    private int nodeId;

    @Option(
            names = "--api",
            paramLabel = "HOST:PORT",
            converter = AddressOption.class,
            description =
                    "The node's API address. Default: the address of the broker with this id.")
    private HostPort api;

    @Option(
            names = "--raft",
            paramLabel = "HOST:PORT",
            converter = AddressOrNone.class,
            description =
                    "The node's Raft address. It cannot be changed later. Default: the address that"
                            + " the node reports.")
    private HostPort raft;

    @Option(
            names = "--directory",
            paramLabel = "UUID",
            converter = DirectoryOption.class,
            description =
                    "The id of the node's data directory. Default: the id that the node reports.")
    private String directoryId = "";

    @Option(
            names = "--replaces",
            paramLabel = "NODE",
            converter = IdOption.class,
            description = "Remove this controller in the same change.")
    private Integer replaced;

    /**
     * Converter for an address. An empty text counts as not given, because scripts pass empty
     * variables.
     */
    static final class AddressOrNone implements ITypeConverter<HostPort> {
        @Override
        public HostPort convert(String text) {
            return text.isEmpty() ? null : new AddressOption().convert(text);
        }
    }

    public AddControllerCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        return QuorumMembers.change(connection, streams, output, this::add);
    }

    private List<AdminReply<QuorumPeer>> add(RemoteAdmin admin) throws CommandFailedException {
        NewController added =
                new NewController(
                        new ControllerRef(nodeId, directoryId),
                        raft == null ? "" : raft.toString(),
                        api == null ? apiOfBroker(admin) : api.toString(),
                        replaced == null
                                ? Optional.empty()
                                : Optional.of(QuorumMembers.find(admin, replaced, null)));
        return TaffrailClient.await(admin.controllers().add(added));
    }

    private String apiOfBroker(Admin admin) throws CommandFailedException {
        return TaffrailClient.await(admin.describeCluster()).brokers().stream()
                .filter(broker -> broker.brokerId() == nodeId)
                .map(BrokerSummary::address)
                .findFirst()
                .orElseThrow(() ->
                        new CommandFailedException(
                                "no broker has the id "
                                        + nodeId
                                        + ": give the node's API address with --api"));
    }
}
