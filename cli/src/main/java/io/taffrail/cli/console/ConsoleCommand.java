// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.console;

import io.taffrail.api.transport.SecretFile;
import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.Streams;
import io.taffrail.cli.records.DescriptorsOption;
import io.taffrail.cli.records.JsonRecordFormat;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.console.Console;
import io.taffrail.console.ConsoleSettings;
import io.taffrail.console.values.MessageType;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.ConsoleAddressing;
import io.taffrail.console.web.ConsoleTls;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code taffrail console}. */
@Command(
        name = "console",
        description = {
            "Serve pages that show the cluster, its topics, records and groups, until Ctrl-C.",
            "On a loopback address, visitors have this command's permissions. If it has credentials, they need the key in the address that it prints. On any other address, or with --host,"
                    + " each user signs in with a token, over TLS."
        })
public final class ConsoleCommand implements Callable<Integer> {
    /** Port of the pages unless an option names another. */
    public static final int PORT = 9680;

    private final Streams streams;
    private final CliClientFactory connection;

    @Spec private CommandSpec spec;

    @Option(
            names = "--listen",
            paramLabel = "HOST:PORT",
            defaultValue = "127.0.0.1:" + PORT,
            description = "Serve the pages on this address. Default: ${DEFAULT-VALUE}.")
    private String listen;

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description =
                    "Accept this host name in the addresses of browsers, beside localhost. Can be repeated.")
    private List<String> hosts = List.of();

    @Option(
            names = "--https-cert",
            paramLabel = "FILE",
            description =
                    "Serve HTTPS with the certificate in this PEM file, which is read again when it changes.")
    private Path certificate;

    @Option(
            names = "--https-key",
            paramLabel = "FILE",
            description = "Use this key of that certificate.")
    private Path key;

    @Option(
            names = "--share-identity",
            description = "Let every visitor use this command's permissions, without signing in.")
    private boolean shareIdentity;

    @Option(
            names = "--access-key-file",
            paramLabel = "FILE",
            description =
                    "Take the key in the pages' address from this file, so that it stays after a restart. Default: a random key.")
    private Path accessKey;

    @Option(names = "--read-only", description = "Refuse all changes.")
    private boolean readOnly;

    @Option(
            names = "--cluster-name",
            paramLabel = "TEXT",
            description = "Show this name on each page. Default: the address of the first broker.")
    private String clusterName = "";

    @Option(
            names = "--path",
            paramLabel = "PREFIX",
            description = "Serve the pages below this path, such as /taffrail.")
    private String path = "";

    @Option(
            names = "--trusted-proxy",
            paramLabel = "ADDRESS",
            description =
                    "Believe X-Forwarded-For and X-Forwarded-Proto from this IP address or range. Users then sign in, and the proxy may end TLS. Can be repeated.")
    private List<String> proxies = List.of();

    @Mixin private DescriptorsOption descriptors;

    @Option(
            names = "--value-type",
            paramLabel = "TOPIC=TYPE",
            description =
                    "Show and take the values of a topic as JSON of this message type. TOPIC may end with *. Can be repeated.")
    private Map<String, String> valueTypes = Map.of();

    @Option(
            names = "--key-type",
            paramLabel = "TOPIC=TYPE",
            description =
                    "Show and take the keys of a topic as JSON of this message type. TOPIC may end with *. Can be repeated.")
    private Map<String, String> keyTypes = Map.of();

    public ConsoleCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Console console = start()) {
            streams.err().println("console on " + console.url() + ". Press Ctrl-C to stop it");
            console.join();
        }
        return ExitCode.OK;
    }

    private Console start() throws IOException {
        if ((certificate == null) != (key == null)) {
            throw wrong("--https-cert and --https-key belong together: set both or none");
        }
        for (String host : hosts) {
            if (!host.matches("[A-Za-z0-9._-]+|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*")) {
                throw wrong(
                        "--host is '"
                                + host
                                + "', but must be a host name without scheme and port");
            }
        }
        HostPort address;
        try {
            address = HostPort.parseListener(listen);
        } catch (IllegalArgumentException e) {
            throw wrong("--listen: " + e.getMessage());
        }
        Optional<ConsoleTls.PemFiles> tls =
                Optional.ofNullable(certificate).map(file -> new ConsoleTls.PemFiles(file, key));
        descriptors.requireIf(!keyTypes.isEmpty() || !valueTypes.isEmpty());
        TopicTypes types = new TopicTypes(typesOf(keyTypes), typesOf(valueTypes));
        try {
            return start(
                    new ConsoleSettings(
                            connection.settings(),
                            address,
                            front(),
                            tls,
                            shareIdentity,
                            readOnly,
                            clusterName,
                            types));
        } catch (IllegalArgumentException e) {
            throw wrong(e.getMessage());
        }
    }

    private ConsoleAddressing front() throws IOException {
        ConsoleAddressing front = ConsoleAddressing.of(hosts, path, proxies);
        return accessKey == null ? front : front.withKey(SecretFile.text(accessKey).strip());
    }

    private Map<String, MessageType> typesOf(Map<String, String> names) throws IOException {
        Map<String, MessageType> types = new HashMap<>();
        for (String topic : names.keySet()) {
            if (topic.isEmpty() || !topic.matches("[A-Za-z0-9._-]*\\*?")) {
                throw wrong("'" + topic + "' is neither a topic nor the start of one with *");
            }
            types.put(topic, descriptors.type(names.get(topic)));
        }
        return types;
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /** Starts a console whose downloads {@code produce --format json} reads. */
    public static Console start(ConsoleSettings settings) throws IOException {
        try {
            return Console.start(settings, JsonRecordFormat::export);
        } catch (IOException e) {
            throw new CommandFailedException(e.getMessage(), e);
        }
    }

    /**
     * Starts a console for a cluster on this machine. Takes a free port if {@code port} is in use.
     */
    public static Console startBeside(String bootstrap, Credentials credentials, int port)
            throws IOException {
        ClientSettings client = CliClientFactory.settings(bootstrap).withCredentials(credentials);
        try {
            return start(ConsoleSettings.onLoopback(client, port));
        } catch (IOException e) {
            return start(ConsoleSettings.onLoopback(client, 0));
        }
    }
}
