// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.ClientProfile;
import io.taffrail.client.Credentials;
import io.taffrail.model.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The root command, with the options of all commands. */
@Command(
        name = "taffrail",
        description = "Run and use Taffrail, a distributed log service.",
        mixinStandardHelpOptions = true,
        versionProvider = CliVersionProvider.class,
        usageHelpAutoWidth = true,
        sortOptions = false,
        synopsisSubcommandLabel = "COMMAND",
        commandListHeading = "%nCommands:%n",
        optionListHeading = "%nOptions:%n",
        parameterListHeading = "%n",
        descriptionHeading = "%n",
        footerHeading = "%n",
        footer = {
            "Sizes, rates and durations take units, such as 512MiB, 50MB/s, 30s or 7d.",
            "Exit codes: 0 success, 1 failure, 2 invalid arguments."
        },
        scope = ScopeType.INHERIT)
final class TaffrailCommand {
    private static final String VARIABLE = "TAFFRAIL_BOOTSTRAP";
    private static final String DEFAULT_ADDRESS = "localhost:9650";

    @Option(
            names = CommandFailureHandler.STACKTRACE,
            description = "Print a stack trace if the command fails.",
            scope = ScopeType.INHERIT)
    @SuppressWarnings("UnusedVariable") // Failures reads it from the parse result
    private boolean stacktrace;

    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT",
            split = ",",
            converter = AddressOption.class,
            description =
                    "Connect through these brokers, separated by commas. One that is running is"
                            + " enough. Default: the environment variable "
                            + VARIABLE
                            + ", else those of the profile, or "
                            + DEFAULT_ADDRESS
                            + " without a profile.",
            scope = ScopeType.INHERIT)
    private List<HostPort> bootstrap;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description =
                    "Use TLS, and trust the CAs in this PEM file. Default: "
                            + "TAFFRAIL_CLIENT_TLS_CA.",
            scope = ScopeType.INHERIT)
    private Path tlsCa;

    @Option(
            names = "--tls-cert",
            paramLabel = "FILE",
            description = "Identify with this certificate. Default: TAFFRAIL_CLIENT_TLS_CERT.",
            scope = ScopeType.INHERIT)
    private Path tlsCert;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "Use this key of the certificate. Default: TAFFRAIL_CLIENT_TLS_KEY.",
            scope = ScopeType.INHERIT)
    private Path tlsKey;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "Identify with the bearer token in this file, which is read again "
                            + "when it changes. Default: TAFFRAIL_CLIENT_TOKEN_FILE.",
            scope = ScopeType.INHERIT)
    private Path tokenFile;

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            description =
                    "Take brokers and credentials from this profile in "
                            + "~/.config/taffrail/config.yaml, not from variables. Default: "
                            + "TAFFRAIL_PROFILE, or 'default'.",
            scope = ScopeType.INHERIT)
    private String profile;

    @Spec private CommandSpec spec;

    private final Map<String, String> environment;

    /** Null until it is needed. Read only once, because the file may be a pipe. */
    private ClientProfile loaded;

    /** Creates the command with the environment variables of the process. */
    TaffrailCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    /**
     * Returns the brokers to connect to. Only commands that connect read the variable, so that a
     * wrong value does not stop the others.
     */
    List<HostPort> bootstrap() {
        if (bootstrap != null) {
            if (bootstrap.isEmpty()) {
                throw new ParameterException(spec.commandLine(), "--bootstrap names no address");
            }
            return bootstrap;
        }
        String given = profile().bootstrap();
        try {
            if (given.matches(",+")) {
                throw new IllegalArgumentException("it names no address");
            }
            return Stream.of(given.split(",")).map(HostPort::parseGiven).toList();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    (given.equals(environment.get(VARIABLE))
                                    ? "the environment variable " + VARIABLE
                                    : "bootstrap in the profile")
                            + ": "
                            + e.getMessage());
        }
    }

    /** Returns the credentials: from options, else from variables, else from the profile. */
    Credentials credentials() {
        return valid(() ->
                        new Credentials(
                                Optional.ofNullable(tlsCa),
                                Optional.ofNullable(tlsCert),
                                Optional.ofNullable(tlsKey),
                                Optional.ofNullable(tokenFile)))
                .or(profile().credentials());
    }

    String rack() {
        return profile().rack();
    }

    private synchronized ClientProfile profile() {
        if (loaded == null) {
            Optional<String> addresses =
                    Optional.ofNullable(bootstrap)
                            .map(all ->
                                    all.stream()
                                            .map(HostPort::toString)
                                            .collect(Collectors.joining(",")));
            loaded =
                    valid(() ->
                            ClientProfile.load(
                                    Optional.ofNullable(profile), addresses, environment));
        }
        return loaded;
    }

    private <T> T valid(Supplier<T> reader) {
        try {
            return reader.get();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage());
        }
    }
}
