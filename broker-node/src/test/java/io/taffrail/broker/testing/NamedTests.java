// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Test classes and methods that a page of the documentation names. */
public final class NamedTests {
    /** Name of a test class, with or without a method, as pages write it. */
    public static final Pattern NAME = Pattern.compile("`(\\w+(?:Tests?|IT))(?:\\.(\\w+))?`");

    private final Map<String, Path> sources = new HashMap<>();

    /** Finds the test classes of all modules. */
    public NamedTests() throws IOException {
        try (Stream<Path> modules = Files.walk(Path.of(".."), 2)) {
            for (Path module : modules.map(each -> each.resolve("src/test/java")).toList()) {
                if (Files.isDirectory(module)) {
                    try (Stream<Path> files = Files.walk(module)) {
                        files.filter(file -> file.toString().endsWith(".java"))
                                .forEach(file -> sources.put(className(file), file));
                    }
                }
            }
        }
    }

    private static String className(Path file) {
        return file.getFileName().toString().replace(".java", "");
    }

    /** Returns the names in a text for which there is no test. */
    public List<String> missing(String text) {
        List<String> missing = new ArrayList<>();
        Matcher name = NAME.matcher(text);
        while (name.find()) {
            if (!exists(name.group(1), name.group(2))) {
                missing.add(name.group());
            }
        }
        return missing;
    }

    private boolean exists(String className, String method) {
        Path source = sources.get(className);
        return source != null && (method == null || read(source).contains(" " + method + "("));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
