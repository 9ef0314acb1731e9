// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * {@code buf curl}, a client that learns about the services by reflection only. It is an npm
 * package, which is installed once, where {@code clients/generate} also looks for it.
 */
final class Buf {
    private static final String VERSION = System.getProperty("buf.version");
    private static final Path HOME =
            Path.of("../../clients/target", "buf-" + VERSION).toAbsolutePath().normalize();
    private static final Path BUF = HOME.resolve(Path.of("node_modules", ".bin", "buf"));
    private static final Path INSTALLED = HOME.resolve("installed"); // written last
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String url;

    private Buf(String url) {
        this.url = url;
    }

    /** Installs the package if it is missing. Skips the test where that is not possible. */
    static void install() throws IOException {
        if (Files.exists(INSTALLED)) {
            return;
        }
        Files.createDirectories(HOME);
        Command.of(
                        "npm",
                        "install",
                        "--prefer-offline",
                        "--no-audit",
                        "--no-fund",
                        "--prefix",
                        HOME,
                        "@bufbuild/buf@" + VERSION)
                .runToInstall();
        Files.createFile(INSTALLED);
    }

    static Command command(Object... arguments) {
        return Command.of(BUF, arguments);
    }

    /** Returns how to run shell commands that call {@code buf}. */
    static Command shell(String commands) {
        return Command.of("bash", "-e", "-c", commands)
                .with("PATH", BUF.getParent() + ":" + System.getenv("PATH"));
    }

    /** Returns a client of the server at {@code address}. */
    static Buf to(String address) {
        return new Buf("http://" + address);
    }

    /** Returns the methods of all services, each as {@code package.Service/Method}. */
    List<String> methods() throws IOException {
        Command.Outcome outcome = curl(url, "--list-methods");
        if (outcome.exitCode() != 0) {
            throw new AssertionError(outcome.output());
        }
        return outcome.output().lines().toList();
    }

    /** Calls a method with a request in JSON, and returns the response. */
    JsonNode call(String method, String request) throws IOException {
        Command.Outcome outcome = curl(url + "/" + method, "--data", request);
        if (outcome.exitCode() != 0) {
            throw new AssertionError(outcome.output());
        }
        return JSON.readTree(outcome.output());
    }

    /** Calls a method, which must fail, and returns the error. */
    JsonNode refused(String method, String request) throws IOException {
        Command.Outcome outcome = curl(url + "/" + method, "--data", request);
        if (outcome.exitCode() == 0) {
            throw new AssertionError("not refused: " + outcome.output());
        }
        return JSON.readTree(outcome.output());
    }

    private static Command.Outcome curl(String target, String... options) throws IOException {
        List<Object> arguments =
                new ArrayList<>(
                        List.of("curl", "--http2-prior-knowledge", "--protocol", "grpc", target));
        arguments.addAll(List.of(options));
        return command(arguments.toArray()).run();
    }
}
