// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.tier.store.S3Options;
import io.taffrail.tier.store.StoreSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Defines the keys of the {@link ConfigTable} that configure tiered storage and its object store,
 * and finds values that contradict each other.
 */
final class TierConfigKeys {
    static final ConfigKey<Optional<String>> STORE =
            new ConfigKey<>(
                    "tier.store",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "a path, or s3://bucket or s3://bucket/prefix",
                                    TierConfigKeys::location)),
                    "",
                    "Directory or bucket for the closed segments of [tiered topics](../install/object-store.md), and for backups. All brokers must reach the same store. The keys of a bucket come from `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or from the role of the pod or machine. Empty: `tier` in `data.dir`.");
    private static final ConfigKey<Optional<URI>> ENDPOINT =
            new ConfigKey<>(
                    "tier.s3.endpoint",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "http://host:port or https://host:port",
                                    StoreSettings::parseEndpoint)),
                    "",
                    "Server of a store that is compatible with S3. Empty: AWS.");
    private static final ConfigKey<Optional<String>> REGION =
            new ConfigKey<>(
                    "tier.s3.region",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "a name such as eu-west-1", StoreSettings::requireRegion)),
                    "",
                    "Region of the bucket. Empty: `AWS_REGION`. Without that variable, it is us-east-1 with `tier.s3.endpoint`, and otherwise the region of the AWS profile or machine.");
    private static final ConfigKey<Optional<Path>> CA_FILE =
            new ConfigKey<>(
                    "tier.s3.ca.file",
                    ConfigValueType.orEmpty(ConfigValueType.directory()),
                    "",
                    "PEM file with the certificates of the CAs that are trusted for the store. Empty: those of the Java runtime.");
    private static final ConfigKey<S3Options.Addressing> ADDRESSING =
            new ConfigKey<>(
                    "tier.s3.addressing",
                    ConfigValueType.oneOf(S3Options.Addressing.class),
                    "auto",
                    "Form of the bucket's URL. path: `host/bucket`. virtual: `bucket.host`. auto: path with `tier.s3.endpoint`, and virtual for AWS.");
    private static final ConfigKey<Optional<String>> ENCRYPTION =
            new ConfigKey<>(
                    "tier.s3.encryption",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "AES256, aws:kms or aws:kms:dsse",
                                    S3Options::requireEncryption)),
                    "",
                    "Server-side encryption that each upload asks for. Empty: the bucket's default.");
    private static final ConfigKey<Optional<String>> KMS_KEY =
            new ConfigKey<>(
                    "tier.s3.kms.key",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "the id, alias or ARN of a key", S3Options::requireKmsKey)),
                    "",
                    "KMS key for `tier.s3.encryption=aws:kms` or `aws:kms:dsse`. Empty: the key that the store manages.");
    private static final ConfigKey<Optional<String>> STORAGE_CLASS =
            new ConfigKey<>(
                    "tier.s3.storage.class",
                    ConfigValueType.orEmpty(
                            ConfigValueType.withReason(
                                    "a name such as STANDARD_IA", S3Options::requireStorageClass)),
                    "",
                    "Storage class of new objects, except manifests and backups. It must allow instant reads. Empty: the bucket's default.");
    private static final ConfigKey<Optional<Long>> CACHE =
            new ConfigKey<>(
                    "tier.cache.bytes",
                    ConfigValueType.orAuto(
                            ConfigValueType.bytes(MemoryPlan.MIN_TIER_CACHE_BYTES, 1L << 40)),
                    "auto",
                    "Maximum memory for records that were read from the store. auto: a sixteenth of the heap.");

    private static final ConfigKey<Duration> SWEEP_INTERVAL =
            new ConfigKey<>(
                    "tier.sweep.interval.ms",
                    ConfigValueType.millis(Duration.ofSeconds(1), Duration.ofDays(365)),
                    "86400000",
                    "Time between two listings of a partition's objects, which find those that failed uploads have left, and those that are missing.");

    static final ConfigSection SECTION =
            new ConfigSection(
                    "Tiered storage",
                    List.of(
                            STORE,
                            ENDPOINT,
                            REGION,
                            CA_FILE,
                            ADDRESSING,
                            ENCRYPTION,
                            KMS_KEY,
                            STORAGE_CLASS,
                            CACHE,
                            SWEEP_INTERVAL));

    private TierConfigKeys() {}

    private static String location(String text) {
        if (text.startsWith("/")) {
            return Path.of(text).toString(); // without a look at it, because its mount may hang
        }
        return StoreSettings.isUrl(text)
                ? StoreSettings.requireLocation(text)
                : ConfigValueType.path(text, Path.of("")).toString();
    }

    static void findConflicts(ConfigValues values, List<String> problems) {
        if (!values.sound(
                STORE, ENDPOINT, REGION, CA_FILE, ADDRESSING, ENCRYPTION, KMS_KEY, STORAGE_CLASS)) {
            return;
        }
        Optional<String> bucket = values.get(STORE).filter(StoreSettings::isUrl);
        if (bucket.isPresent()) {
            try {
                var _ = settings(bucket.get(), values);
            } catch (IllegalArgumentException e) {
                problems.add("the keys under tier.s3 do not fit together: " + e.getMessage());
            }
            return;
        }
        // Otherwise a location without s3:// would silently be a directory on the broker's disk.
        for (ConfigKey<? extends Optional<?>> key :
                List.of(ENDPOINT, REGION, CA_FILE, ENCRYPTION, KMS_KEY, STORAGE_CLASS)) {
            if (values.get(key).isPresent()) {
                problems.add(needsBucket(key, values));
            }
        }
        if (values.get(ADDRESSING) != S3Options.Addressing.AUTO) {
            problems.add(needsBucket(ADDRESSING, values));
        }
    }

    private static String needsBucket(ConfigKey<?> key, ConfigValues values) {
        return values.describe(key)
                + ", but "
                + values.describe(STORE)
                + ", which is a directory: set it to s3://bucket/prefix";
    }

    private static StoreSettings settings(String location, ConfigValues values) {
        return new StoreSettings(
                location,
                values.get(ENDPOINT),
                values.get(REGION),
                values.get(CA_FILE),
                new S3Options(
                        values.get(ADDRESSING),
                        values.get(ENCRYPTION),
                        values.get(KMS_KEY),
                        values.get(STORAGE_CLASS)));
    }

    static TierConfig assemble(ConfigValues values, MemoryPlan memory) {
        Path inDataDirectory = values.get(ConfigTable.DATA_DIR).resolve(DataDirectory.TIER);
        return new TierConfig(
                settings(values.get(STORE).orElse(inDataDirectory.toString()), values),
                values.get(CACHE).orElse(memory.tierCacheBytes()),
                values.get(SWEEP_INTERVAL),
                BackupConfigKeys.assemble(values));
    }
}
