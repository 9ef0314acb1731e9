// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.ReleasedBuild.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.Extension;

/**
 * Classes of a released build in this process, which saves the start of a JVM for each command.
 * They stay loaded, because their threads outlive the commands.
 */
record ReleasedClasses(ClassLoader loader) implements ReleasedJson.Program {
    static ReleasedClasses of(ReleasedBuild released) throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String entry : PublicClasses.entries(released.classPath())) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        // The client's extension for JUnit needs this library, which its user supplies.
        urls.add(Extension.class.getProtectionDomain().getCodeSource().getLocation());
        return new ReleasedClasses(
                new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()));
    }

    @Override
    public Outcome run(List<String> arguments) {
        ClassLoader own = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            PrintStream err = new PrintStream(OutputStream.nullOutputStream(), false, UTF_8);
            Class<?> type = loader.loadClass("io.taffrail.cli.Streams");
            Object streams =
                    type.getMethod(
                                    "of",
                                    InputStream.class,
                                    OutputStream.class,
                                    PrintStream.class,
                                    boolean.class)
                            .invoke(null, InputStream.nullInputStream(), out, err, false);
            Object exitCode =
                    loader.loadClass("io.taffrail.cli.Main")
                            .getMethod("run", type, String[].class)
                            .invoke(null, streams, arguments.toArray(String[]::new));
            return new Outcome((int) exitCode, out.toString(UTF_8));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the released build cannot run " + arguments, e);
        } finally {
            Thread.currentThread().setContextClassLoader(own);
        }
    }
}
