// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.logstore.files.FileSystem;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says where an object store is, in a directory or an S3 bucket, checks that address, and opens the
 * store. It holds no access keys, because settings are shown to users. For the same reason, the
 * messages of its checks do not repeat the rejected value.
 *
 * @param location path of a directory, or {@code s3://bucket[/prefix]}; a directory ignores the
 *     other components
 * @param endpoint server of a store that is compatible with S3; empty for AWS
 * @param region empty for the region of the environment; with an endpoint and without {@code
 *     AWS_REGION}, that is us-east-1
 * @param caFile PEM file with the certificates to trust instead of those of the Java runtime
 */
public record StoreSettings(
        String location,
        Optional<URI> endpoint,
        Optional<String> region,
        Optional<Path> caFile,
        S3Options options) {
    private static final Pattern URL = Pattern.compile("(?is)s3:.*|[a-z][a-z0-9+.-]+:/.*");

    /** Bucket and prefix. Old buckets, and those of other stores, may have capitals and _. */
    private static final Pattern BUCKET =
            Pattern.compile("s3://([A-Za-z0-9][\\w.-]{1,253}[A-Za-z0-9])((?:/[\\w.=-]+)*+)/?");

    /** S3 allows 1,024 bytes for prefix and key together. */
    private static final int MAX_BUCKET_LOCATION_CHARS = 768;

    private static final Duration DIRECTORY_PATIENCE = Duration.ofSeconds(20);

    /**
     * Limit for what the transport's own 30 s do not cover: DNS, and the sources of keys and
     * region.
     */
    private static final Duration BUCKET_PATIENCE = Duration.ofSeconds(45);

    public StoreSettings {
        requireLocation(location);
        endpoint.ifPresent(address -> parseEndpoint(address.toString()));
        region.ifPresent(StoreSettings::requireRegion);
        if (isUrl(location) && options.addressing() == S3Options.Addressing.VIRTUAL) {
            requireVirtualHost(location, endpoint);
        }
    }

    /** Creates settings with the default options. */
    public StoreSettings(
            String location,
            Optional<URI> endpoint,
            Optional<String> region,
            Optional<Path> caFile) {
        this(location, endpoint, region, caFile, S3Options.DEFAULT);
    }

    /** Refuses the cases in which the SDK would silently put the bucket into the path. */
    private static void requireVirtualHost(String location, Optional<URI> endpoint) {
        require(
                location.matches("s3://[a-z0-9-]{3,63}(/.*)?"),
                "Virtual addressing needs a bucket whose name has up to 63 small letters, digits and -");
        require(
                endpoint.filter(server -> server.getHost().matches("[0-9.]+|\\[.*")).isEmpty(),
                "Virtual addressing needs an endpoint with a host name, not an IP address");
    }

    /** Returns the settings of a directory. */
    public static StoreSettings directory(Path path) {
        return new StoreSettings(
                path.toString(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns whether a location is meant as a URL, even if it is not a valid one. */
    public static boolean isUrl(String location) {
        return URL.matcher(location).matches();
    }

    /** Returns the location, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireLocation(String location) {
        if (!isUrl(location)) {
            require(
                    !location.isBlank() && location.indexOf('\0') < 0,
                    "The location must be a directory or s3://bucket/prefix");
            return location;
        }
        requireNoUser(location);
        require(
                location.startsWith("s3://"),
                "The URL of a store must begin with s3://, and its server is the endpoint");
        require(
                location.length() <= MAX_BUCKET_LOCATION_CHARS
                        && BUCKET.matcher(location).matches()
                        && !location.matches(".*/\\.\\.?(/.*)?"),
                "The name of a bucket needs at least 3 characters. Name and prefix may have letters, digits and . _ -");
        return location;
    }

    /** Reads an endpoint, or throws {@link IllegalArgumentException} if it is not valid. */
    public static URI parseEndpoint(String text) {
        requireNoUser(text);
        String rule = "The endpoint must be http:// or https:// with a host, and without a query";
        require(text.matches("https?://[^?#]+"), rule);
        try {
            URI endpoint = new URI(text);
            require(endpoint.getHost() != null && endpoint.getPort() <= 65_535, rule);
            return endpoint;
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(rule, e);
        }
    }

    /** Returns the region, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireRegion(String region) {
        require(
                region.matches("[A-Za-z0-9][A-Za-z0-9-]{0,62}"),
                "The region must consist of letters, digits and -");
        return region;
    }

    private static void requireNoUser(String url) {
        require(
                !url.contains("@"),
                "The URL must not contain keys: set the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }

    static void require(boolean holds, String rule) {
        if (!holds) {
            throw new IllegalArgumentException(rule);
        }
    }

    public boolean isBucket() {
        return isUrl(location);
    }

    /**
     * Returns the store, without any I/O. A bucket takes its keys from the usual sources of the AWS
     * SDK, such as the environment and the role of a pod.
     */
    public ObjectStore open(FileSystem files) {
        return new DeadlineStore(
                isBucket() ? S3Store.of(this) : new DirectoryStore(files, Path.of(location)),
                threads());
    }

    /** Returns the store, without any I/O. A bucket uses only this key. */
    public ObjectStore open(FileSystem files, AccessKey key) {
        return isBucket() ? new DeadlineStore(S3Store.of(this, key), threads()) : open(files);
    }

    /** Returns whether the location is a directory that exists. Fails if its mount hangs. */
    public boolean isExistingDirectory() throws StoreException {
        try (StoreRequestThreads threads = threads()) {
            return threads.call("find " + location, () -> Files.isDirectory(Path.of(location)));
        }
    }

    private StoreRequestThreads threads() {
        return isBucket()
                ? new StoreRequestThreads(
                        BUCKET_PATIENCE, "Check DNS, and the source of the keys, such as STS")
                : new StoreRequestThreads(DIRECTORY_PATIENCE, "Check the mount and its server");
    }

    boolean hasBucketInPath() {
        return switch (options.addressing()) {
            case AUTO -> endpoint.isPresent();
            case PATH -> true;
            case VIRTUAL -> false;
        };
    }

    String bucket() {
        return bucketParts().group(1);
    }

    /** Returns the start of all keys in the bucket: empty, or ending with {@code /}. */
    String prefix() {
        String path = bucketParts().group(2);
        return path.isEmpty() ? "" : path.substring(1) + "/";
    }

    private Matcher bucketParts() {
        Matcher parts = BUCKET.matcher(location);
        require(parts.matches(), "The location is not a bucket");
        return parts;
    }
}
