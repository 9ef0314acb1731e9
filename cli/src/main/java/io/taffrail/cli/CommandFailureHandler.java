// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.cli.StandardOutput.ReaderGoneException;
import io.taffrail.client.TaffrailException;
import io.taffrail.logstore.files.DiskFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Handles wrong arguments and failed commands for picocli: it prints the reason on stderr in one
 * sentence, and chooses the exit code.
 */
final class CommandFailureHandler
        implements IParameterExceptionHandler, IExecutionExceptionHandler {
    static final String STACKTRACE = "--stacktrace";

    private final StandardError err;

    CommandFailureHandler(StandardError err) {
        this.err = err;
    }

    @Override
    public int handleParseException(ParameterException e, String[] args) {
        Optional<UnknownCommand> unknown = UnknownCommand.findUpTo(e.getCommandLine());
        CommandLine command = unknown.map(UnknownCommand::parent).orElse(e.getCommandLine());
        String name = command.getCommandSpec().qualifiedName();
        if (unknown.isPresent()) {
            err.println(name + ": " + unknown.get().message());
            unknown.get().suggestion().ifPresent(err::println);
        } else {
            err.println(name + ": " + e.getMessage());
            OptionHints.of(e)
                    .ifPresentOrElse(
                            err::println,
                            () -> UnmatchedArgumentException.printSuggestions(e, err.forHelp()));
        }
        err.println("Try '" + name + " --help'.");
        return ExitCode.USAGE;
    }

    @Override
    public int handleExecutionException(Exception e, CommandLine command, ParseResult parsed) {
        Exception cause = e instanceof UncheckedIOException ? (IOException) e.getCause() : e;
        if (cause instanceof ReaderGoneException) {
            return ExitCode.OK; // the reader has enough lines, as head has after ten
        }
        String name = command.getCommandSpec().qualifiedName();
        err.println(name + ": " + sentence(cause, new CliErrorAdvice(name)));
        if (cause instanceof CommandFailedException failed) {
            failed.lines().stream().skip(1).forEach(err::println);
        }
        if (stacktraceWanted(parsed)) {
            err.printStackTrace(cause);
        }
        return refusesGroupName(cause) ? ExitCode.USAGE : ExitCode.SOFTWARE;
    }

    /**
     * Returns whether the cluster refused a group's name. Only it can, because it accepts more
     * names for existing groups than for new ones.
     */
    private static boolean refusesGroupName(Exception e) {
        return e instanceof TaffrailException refused
                && refused.code().equals("INVALID_ARGUMENT")
                && refused.field().filter("group_id"::equals).isPresent();
    }

    private static boolean stacktraceWanted(ParseResult parsed) {
        for (ParseResult at = parsed; at != null; at = at.subcommand()) {
            if (at.hasMatchedOption(STACKTRACE)) {
                return true;
            }
        }
        return false;
    }

    private static String sentence(Exception e, CliErrorAdvice advice) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof DiskFullException && !(e instanceof CommandFailedException)) {
                return cause.getMessage() + ": free some space there, then try again";
            }
        }
        if (e instanceof NoSuchFileException file) {
            return file.getFile() + ": there is no such file or directory";
        }
        if (e instanceof AccessDeniedException file) {
            return file.getFile() + ": permission denied";
        }
        if (e instanceof NotDirectoryException file) {
            return file.getFile() + ": not a directory";
        }
        if (e instanceof FileSystemException file && file.getReason() != null) {
            return file.getFile() + ": " + file.getReason();
        }
        if (e instanceof TaffrailException refused) {
            return advice.sentence(refused);
        }
        if (e instanceof CommandFailedException failed) {
            return failed.lines().get(0) + advice.behind(e.getCause());
        }
        if (e instanceof IOException && e.getMessage() != null) {
            return e.getMessage();
        }
        return "internal error: "
                + e
                + ". Run the command again with "
                + STACKTRACE
                + " to see where it happened";
    }
}
