// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.PatternChecks;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Principal, operation and resource as arguments of a command. */
final class RuleArguments {
    static final String PRINCIPAL =
            "cert:NAME, or token:NAME for a user or the subject of a token. A * at the end matches all with this prefix.";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "PRINCIPAL", description = PRINCIPAL)
    private String principal;

    @Parameters(
            index = "1",
            paramLabel = "OPERATION",
            description =
                    "read, write, create, delete, alter, describe or admin. Each includes describe,"
                            + " and admin includes all.")
    private String operation;

    @Parameters(
            index = "2",
            paramLabel = "RESOURCE",
            description = "topic:NAME, group:NAME or cluster. NAME may end with *.")
    private String resource;

    AccessRule rule() {
        try {
            return AccessRule.parse(principal, operation, resource);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage());
        }
    }

    /** Returns the rule, which must be able to match something. */
    AccessRule matchable() {
        AccessRule rule = rule();
        try {
            PatternChecks.requireMatchable(AccessChange.add(rule));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage());
        }
        return rule;
    }

    /** Returns the arguments if they name one principal and one resource. */
    AccessRule exact() {
        AccessRule rule = matchable();
        if (rule.principal().prefix()
                || (rule.name().prefix() && !rule.name().equals(NamePattern.ALL))) {
            throw new ParameterException(
                    spec.commandLine(), "check needs whole names, not prefixes");
        }
        return rule;
    }
}
