// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.tier.store.StoreSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Arguments that name an object store. */
final class StoreOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Parameters(
            paramLabel = "LOCATION",
            description = "The store, as in tier.store: a directory, or s3://bucket/prefix.")
    private String location;

    @Option(
            names = "--endpoint",
            paramLabel = "URL",
            description = "Use this server, which is compatible with S3. Default: AWS.")
    private String endpoint;

    @Option(
            names = "--region",
            paramLabel = "REGION",
            description = "Use this region. Default: as for tier.s3.region.")
    private String region;

    @Option(
            names = "--ca-file",
            paramLabel = "FILE",
            description =
                    "Trust the CAs in this PEM file for the store. Default: those of the Java runtime.")
    private Path caFile;

    /** Returns a reader of the store. The caller closes it. */
    StoreReader open() throws CommandFailedException {
        StoreSettings settings = settings();
        if (!settings.isBucket()) {
            requireDirectory();
        }
        return new StoreReader(settings.open(new NioFileSystem()));
    }

    private StoreSettings settings() {
        try {
            return new StoreSettings(
                    location,
                    Optional.ofNullable(endpoint).map(StoreSettings::parseEndpoint),
                    Optional.ofNullable(region),
                    Optional.ofNullable(caFile));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage());
        }
    }

    /** Refuses a missing directory, which the store would list as empty. */
    private void requireDirectory() throws CommandFailedException {
        if (endpoint != null || region != null || caFile != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--endpoint, --region and --ca-file need a location that begins with s3://");
        }
        if (!Files.isDirectory(Path.of(location))) {
            throw new CommandFailedException(location + ": there is no such directory");
        }
    }
}
