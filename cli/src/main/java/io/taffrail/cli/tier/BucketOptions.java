// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.tier.store.S3Options;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreSettings;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options that say how to reach an object store. */
public class BucketOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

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

    @Option(
            names = "--addressing",
            paramLabel = "STYLE",
            description =
                    "Put the bucket into the path of URLs (path) or into the host name (virtual). Default: auto, as for tier.s3.addressing.")
    private S3Options.Addressing addressing;

    /** Returns a reader of the store. The caller closes it. */
    public final StoreReader open(String location) throws CommandFailedException, StoreException {
        StoreSettings settings = settings(location);
        if (!settings.isBucket()) {
            requireDirectory(settings, location);
        }
        return new StoreReader(settings.open(new NioFileSystem()));
    }

    private StoreSettings settings(String location) {
        try {
            return new StoreSettings(
                    location,
                    Optional.ofNullable(endpoint).map(StoreSettings::parseEndpoint),
                    Optional.ofNullable(region),
                    Optional.ofNullable(caFile),
                    addressing == null ? S3Options.DEFAULT : S3Options.addressed(addressing));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage());
        }
    }

    /** Refuses a missing directory, which the store would list as empty. */
    private void requireDirectory(StoreSettings settings, String location)
            throws CommandFailedException, StoreException {
        if (addressing != null) {
            throw new ParameterException(
                    spec.commandLine(), "--addressing needs a location that begins with s3://");
        }
        if (endpoint != null || region != null || caFile != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--endpoint, --region and --ca-file need a location that begins with s3://");
        }
        if (!settings.isExistingDirectory()) {
            throw new CommandFailedException(location + ": there is no such directory");
        }
    }

    /** Refuses options that would have no effect without a location. */
    public final void requireNone() {
        if (endpoint != null || region != null || caFile != null || addressing != null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--endpoint, --region, --ca-file and --addressing need a location");
        }
    }
}
