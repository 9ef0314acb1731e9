// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.QuantityConverters;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.PatternChecks;
import io.taffrail.model.access.Quota;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code taffrail quota} with its commands. */
@Command(
        name = "quota",
        description = "Show and change the rates that each principal may use on each broker.")
public final class QuotaCommand {
    private final Streams streams;
    private final AccessChanges changes;

    public QuotaCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.changes = new AccessChanges(streams, connection);
    }

    /** Principals as the argument of a command. */
    static final class Principals {
        @Spec(Spec.Target.MIXEE)
        private CommandSpec spec;

        @Parameters(paramLabel = "PRINCIPAL", description = RuleArguments.PRINCIPAL)
        private String text;

        Quota quota(long bytesIn, long bytesOut, long requests) {
            try {
                Quota quota = new Quota(NamePattern.parse(text), bytesIn, bytesOut, requests);
                PatternChecks.requireMatchable(AccessChange.set(quota));
                return quota;
            } catch (IllegalArgumentException e) {
                throw new ParameterException(spec.commandLine(), e.getMessage());
            }
        }
    }

    /** Rates as options of a command. */
    static final class Rates {
        @Option(
                names = "--bytes-in",
                paramLabel = "BYTES",
                converter = QuantityConverters.ByteRate.class,
                description = "Limit the produced bytes per second, such as 10M.")
        private long bytesIn;

        @Option(
                names = "--bytes-out",
                paramLabel = "BYTES",
                converter = QuantityConverters.ByteRate.class,
                description = "Limit the consumed bytes per second.")
        private long bytesOut;

        @Option(
                names = "--requests",
                paramLabel = "RATE",
                converter = QuantityConverters.Rate.class,
                description = "Limit the requests per second.")
        private long requests;
    }

    @Command(name = "list", description = "List the quotas, sorted by principal. 0 means no limit.")
    void list(@Mixin OutputOption output) throws IOException {
        List<AdminReply<Quota>> quotas = changes.ask(admin -> admin.access().quotas(), List.of());
        if (output.json()) {
            ProtoJson.print(streams.out(), quotas);
            return;
        }
        TextTable table = new TextTable("PRINCIPAL", "BYTES IN/S", "BYTES OUT/S", "REQUESTS/S");
        AdminReply.values(quotas)
                .forEach(quota ->
                        table.row(
                                quota.principal(),
                                quota.bytesIn(),
                                quota.bytesOut(),
                                quota.requests()));
        table.writeTo(streams.out());
    }

    @Command(
            name = "set",
            description =
                    "Replace a quota. Rates that are left out have no limit. If several quotas"
                            + " match a principal, only the most specific one counts.")
    void set(@Mixin Principals principals, @Mixin Rates rates, @Mixin OutputOption output)
            throws IOException {
        Quota quota = principals.quota(rates.bytesIn, rates.bytesOut, rates.requests);
        if (quota.equals(Quota.none(quota.principal()))) {
            throw new ParameterException(
                    principals.spec.commandLine(), "set --bytes-in, --bytes-out or --requests");
        }
        changes.send(AccessChange.set(quota), output);
        streams.err().println("set the quota of " + quota.principal());
        LiteralNameWarnings.warning(quota.principal()).ifPresent(streams.err()::println);
    }

    @Command(name = "remove", description = "Remove a quota.")
    void remove(@Mixin Principals principals, @Mixin OutputOption output) throws IOException {
        Quota none = principals.quota(0, 0, 0);
        if (!changes.send(AccessChange.set(none), output)) {
            throw new CommandFailedException(
                    "there is no quota of "
                            + none.principal()
                            + ". List them with 'taffrail quota list'");
        }
        streams.err().println("removed the quota of " + none.principal());
    }
}
