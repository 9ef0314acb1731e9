// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.config;

import io.taffrail.broker.memory.MemoryPlan;
import io.taffrail.broker.storage.DataDirectory;
import io.taffrail.tier.store.StoreSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Part of the {@link ConfigTable} about tiered storage, with its conflicts. */
final class TierKeys {
    private static final ConfigKey<Optional<String>> STORE =
            new ConfigKey<>(
                    "tier.store",
                    ValueType.orEmpty(
                            ValueType.withReason(
                                    "a path, or s3://bucket or s3://bucket/prefix",
                                    TierKeys::location)),
                    "",
                    "Directory or bucket for the closed segments of [tiered topics](tiers.md). All brokers must reach the same store. The keys of a bucket come from `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or from the role of the pod or machine. Empty: `tier` in `data.dir`.");
    private static final ConfigKey<Optional<URI>> ENDPOINT =
            new ConfigKey<>(
                    "tier.s3.endpoint",
                    ValueType.orEmpty(
                            ValueType.withReason(
                                    "http://host:port or https://host:port",
                                    StoreSettings::parseEndpoint)),
                    "",
                    "Server of a store that is compatible with S3. Empty: AWS.");
    private static final ConfigKey<Optional<String>> REGION =
            new ConfigKey<>(
                    "tier.s3.region",
                    ValueType.orEmpty(
                            ValueType.withReason(
                                    "a name such as eu-west-1", StoreSettings::requireRegion)),
                    "",
                    "Region of the bucket. Empty: `AWS_REGION`. Without that variable, it is us-east-1 with `tier.s3.endpoint`, and otherwise the region of the AWS profile or machine.");
    private static final ConfigKey<Optional<Path>> CA_FILE =
            new ConfigKey<>(
                    "tier.s3.ca.file",
                    ValueType.orEmpty(ValueType.directory()),
                    "",
                    "PEM file with the certificates of the CAs that are trusted for the store. Empty: those of the Java runtime.");
    private static final ConfigKey<Optional<Long>> CACHE =
            new ConfigKey<>(
                    "tier.cache.bytes",
                    ValueType.orAuto(ValueType.bytes(MemoryPlan.MIN_TIER_CACHE_BYTES, 1L << 40)),
                    "auto",
                    "Maximum memory for records that were read from the store. auto: a sixteenth of the heap.");

    private static final ConfigKey<Duration> SWEEP_INTERVAL =
            new ConfigKey<>(
                    "tier.sweep.interval.ms",
                    ValueType.millis(Duration.ofSeconds(1), Duration.ofDays(365)),
                    "86400000",
                    "Time between two listings of a partition's objects, which find those that failed uploads have left, and those that are missing.");

    static final ConfigSection SECTION =
            new ConfigSection(
                    "Tiered storage",
                    List.of(STORE, ENDPOINT, REGION, CA_FILE, CACHE, SWEEP_INTERVAL));

    private TierKeys() {}

    private static String location(String text) {
        return StoreSettings.isUrl(text)
                ? StoreSettings.requireLocation(text)
                : ValueType.path(text, Path.of("")).toString();
    }

    static void findConflicts(ConfigValues values, List<String> problems) {
        if (!values.sound(STORE, ENDPOINT, REGION, CA_FILE)
                || values.get(STORE).filter(StoreSettings::isUrl).isPresent()) {
            return;
        }
        // Otherwise a location without s3:// would silently be a directory on the broker's disk.
        for (ConfigKey<? extends Optional<?>> key : List.of(ENDPOINT, REGION, CA_FILE)) {
            if (values.get(key).isPresent()) {
                problems.add(
                        values.describe(key)
                                + ", but "
                                + values.describe(STORE)
                                + ", which is a directory: set it to s3://bucket/prefix");
            }
        }
    }

    static TierConfig assemble(ConfigValues values, MemoryPlan memory) {
        Path inDataDirectory = values.get(ConfigTable.DATA_DIR).resolve(DataDirectory.TIER);
        return new TierConfig(
                new StoreSettings(
                        values.get(STORE).orElse(inDataDirectory.toString()),
                        values.get(ENDPOINT),
                        values.get(REGION),
                        values.get(CA_FILE)),
                values.get(CACHE).orElse(memory.tierCacheBytes()),
                values.get(SWEEP_INTERVAL));
    }
}
