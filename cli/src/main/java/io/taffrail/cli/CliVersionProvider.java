// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import picocli.CommandLine.IVersionProvider;

/** Gives picocli the version of the program, which the build has written into a resource. */
final class CliVersionProvider implements IVersionProvider {
    @Override
    public String[] getVersion() throws IOException {
        return new String[] {"taffrail " + number()};
    }

    static String number() throws IOException {
        Properties properties = new Properties();
        try (InputStream in = CliVersionProvider.class.getResourceAsStream("version.properties")) {
            properties.load(in);
        }
        return properties.getProperty("version");
    }
}
