// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.AccessCheck;
import io.taffrail.client.admin.Caller;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.PlainText;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.Permission;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** {@code taffrail acl} with its commands. */
@Command(
        name = "acl",
        description =
                "Show and change what principals may do. Everything without a rule is denied.")
public final class AclCommand {
    private final Streams streams;
    private final CliClientFactory connection;
    private final AccessChanges changes;

    public AclCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
        this.changes = new AccessChanges(streams, connection);
    }

    @Command(name = "list", description = "List the rules, sorted by principal.")
    void list(@Mixin OutputOption output) throws IOException {
        List<AdminReply<AccessRule>> rules =
                changes.ask(admin -> admin.access().rules(), List.of());
        if (output.json()) {
            ProtoJson.print(streams.out(), rules);
            return;
        }
        TextTable table = new TextTable("PRINCIPAL", "OPERATION", "RESOURCE");
        AdminReply.values(rules)
                .forEach(rule -> table.row(rule.principal(), rule.operation(), rule.resource()));
        table.writeTo(streams.out());
    }

    @Command(
            name = "whoami",
            description = "Show your own principal, and the rules that apply to it.")
    void whoami(@Mixin OutputOption output) throws IOException {
        AdminReply<Caller> reply = connection.ask(admin -> admin.access().caller());
        if (!reply.value().enforced()) {
            streams.err().warn(UnenforcedAccessWarnings.WITHOUT_TLS);
        }
        if (output.json()) {
            ProtoJson.print(streams.out(), reply);
            return;
        }
        Caller caller = reply.value();
        String name =
                caller.principal().isEmpty()
                        ? "a node, or a client without TLS"
                        : caller.principal();
        streams.out().write((PlainText.line(name) + "\n\n").getBytes(UTF_8));
        TextTable table = new TextTable("OPERATION", "RESOURCE");
        caller.rules().forEach(rule -> table.row(rule.operation(), rule.resource()));
        table.writeTo(streams.out());
    }

    @Command(name = "add", description = "Allow principals an operation on resources.")
    void add(@Mixin RuleArguments arguments, @Mixin OutputOption output) throws IOException {
        AccessRule rule = arguments.matchable();
        boolean changed = changes.send(AccessChange.add(rule), output);
        streams.err().println((changed ? "added the rule: " : "the rule exists already: ") + rule);
        LiteralNameWarnings.warning(rule.principal()).ifPresent(streams.err()::println);
        LiteralNameWarnings.warning(rule.name()).ifPresent(streams.err()::println);
    }

    @Command(name = "remove", description = "Remove a rule. Open streams that depend on it end.")
    void remove(@Mixin RuleArguments arguments, @Mixin OutputOption output) throws IOException {
        AccessRule rule = arguments.rule();
        if (!changes.send(AccessChange.remove(rule), output)) {
            throw new CommandFailedException(
                    "there is no rule '" + rule + "'. List the rules with 'taffrail acl list'");
        }
        streams.err().println("removed the rule: " + rule);
    }

    @Command(
            name = "check",
            description =
                    "Show which rule gives a principal a permission. Exit with 1 if it is denied.")
    int check(@Mixin RuleArguments arguments, @Mixin OutputOption output) throws IOException {
        AccessRule asked = arguments.exact();
        Permission permission =
                new Permission(asked.operation(), asked.kind(), asked.name().text());
        AdminReply<AccessCheck> reply =
                connection.ask(admin -> admin.access().check(asked.principal().text(), permission));
        AccessCheck check = reply.value();
        if (output.json()) {
            ProtoJson.print(streams.out(), reply);
        } else {
            streams.out().write((PlainText.line(sentence(check)) + "\n").getBytes(UTF_8));
        }
        if (!check.enforced()) {
            streams.err().warn(UnenforcedAccessWarnings.WITHOUT_TLS);
        }
        return check.allowed() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private static String sentence(AccessCheck check) {
        if (!check.allowed()) {
            return "denied: no rule allows it";
        }
        return check.rule()
                .map(rule -> "allowed by the rule: " + rule)
                .orElse("allowed by security.administrators or security.nodes");
    }
}
