// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.tier.store.S3Failures.Action;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/**
 * Store in a bucket of S3 or of a compatible server. Thread-safe. It never interrupts a caller.
 * Objects in the bucket whose names are not valid keys are not listed.
 */
final class S3Store implements ObjectStore {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Limit for the pages of one call, so that a faulty server cannot hold it forever. */
    private static final int MAX_PAGES = 10_000;

    private static final Pattern CONTENT_RANGE =
            Pattern.compile("bytes ([0-9]{1,18})-([0-9]{1,18})/([0-9]{1,18}|\\*)");

    private final String bucket;
    private final String prefix;
    private final S3Options options;
    private final S3Connector connector;
    private final S3Failures failures;

    S3Store(
            StoreSettings settings,
            Supplier<AwsCredentialsProvider> keys,
            HttpProxyChooser proxies,
            Duration patience) {
        options = settings.options();
        bucket = settings.bucket();
        prefix = settings.prefix();
        connector = new S3Connector(settings, keys, proxies, patience);
        failures = new S3Failures(settings);
    }

    static ObjectStore of(StoreSettings settings) {
        return new S3Store(
                settings,
                () -> S3Keys.find(System.getenv()),
                new HttpProxyChooser(System.getenv()),
                PATIENCE);
    }

    static ObjectStore of(StoreSettings settings, AccessKey key) {
        AwsCredentialsProvider keys = () -> AwsBasicCredentials.create(key.id(), key.secret());
        return new S3Store(settings, () -> keys, new HttpProxyChooser(System.getenv()), PATIENCE);
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        String name = nameOf(key);
        // A manifest lives for minutes, and most objects of backups for days. The cheaper classes
        // charge for at least 30 days.
        Optional<String> storageClass =
                options.storageClass()
                        .filter(any -> !key.endsWith(".manifest") && !key.startsWith("backups/"));
        PutObjectRequest request =
                PutObjectRequest.builder()
                        .bucket(bucket)
                        .key(name)
                        .contentLength(content.bytes())
                        .contentMD5(Base64.getEncoder().encodeToString(content.md5()))
                        .serverSideEncryption(options.encryption().orElse(null))
                        .ssekmsKeyId(options.kmsKey().orElse(null))
                        .storageClass(storageClass.orElse(null))
                        .build();
        RequestBody body =
                RequestBody.fromContentProvider(
                        () -> new ObjectContentStream(content, failures.url(key)),
                        content.bytes(),
                        "application/octet-stream");
        try {
            requireS3(connector.client().putObject(request, body).eTag(), Action.PUT, key);
        } catch (SdkException | UncheckedIOException e) {
            throw failures.translate(Action.PUT, key, e);
        }
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        Objects.checkFromIndexSize(position, bytes, Long.MAX_VALUE);
        if (bytes == 0 && position > 0) { // HTTP has no empty ranges
            return get(key, position - 1, 1).slice(0, 0);
        }
        String range = bytes == 0 ? null : "bytes=" + position + "-" + (position + bytes - 1);
        try (ResponseInputStream<GetObjectResponse> body = open(key, range)) {
            requireS3(body.response().eTag(), Action.GET, key);
            requireRange(body.response(), key, position, position + bytes);
            return read(body, bytes);
        } catch (IOException | SdkException | UncheckedIOException e) {
            throw failures.translate(Action.GET, key, e);
        }
    }

    private void requireRange(GetObjectResponse response, String key, long start, long end)
            throws StoreException {
        if (response.sdkHttpResponse().statusCode() == 200) {
            requireSize(response.contentLength(), key, end);
            if (start > 0) {
                throw failures.of(
                        Kind.REFUSED,
                        Action.GET,
                        key,
                        "the server ignores the header Range. Check tier.s3.endpoint and any proxy");
            }
            return;
        }
        Matcher range = CONTENT_RANGE.matcher(String.valueOf(response.contentRange()));
        boolean isValid = range.matches();
        if (isValid && !range.group(3).equals("*")) {
            requireSize(Long.valueOf(range.group(3)), key, end);
        }
        if (!isValid
                || Long.parseLong(range.group(1)) != start
                || Long.parseLong(range.group(2)) != end - 1) {
            String found = S3Failures.plain(response.contentRange());
            throw failures.of(
                    Kind.UNAVAILABLE,
                    Action.GET,
                    key,
                    "expected bytes %s-%s, but the server sent %s"
                            .formatted(start, end - 1, found));
        }
    }

    private void requireSize(Long found, String key, long minBytes) throws StoreException {
        if (found != null && found < minBytes) {
            throw failures.of(
                    Kind.DAMAGED,
                    Action.GET,
                    key,
                    "expected at least %s bytes, but found %s".formatted(minBytes, found));
        }
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        try (ResponseInputStream<GetObjectResponse> body = open(key, null)) {
            GetObjectResponse response = body.response();
            requireS3(response.eTag(), Action.GET, key);
            Long bytes = response.contentLength();
            if (bytes != null) {
                requireAtMost(bytes, key, maxBytes);
                return read(body, bytes.intValue());
            }
            if (response.sdkHttpResponse().firstMatchingHeader("Transfer-Encoding").isEmpty()) {
                throw new EOFException("the answer has no length, so it may be incomplete");
            }
            byte[] all = body.readNBytes(maxBytes);
            requireAtMost(all.length + (body.read() < 0 ? 0L : 1L), key, maxBytes);
            return ByteBuffer.wrap(all);
        } catch (IOException | SdkException | UncheckedIOException e) {
            throw failures.translate(Action.GET, key, e);
        }
    }

    private void requireAtMost(long found, String key, int maxBytes) throws StoreException {
        if (found > maxBytes) {
            throw failures.of(
                    Kind.DAMAGED,
                    Action.GET,
                    key,
                    "expected at most %s bytes, but found %s or more".formatted(maxBytes, found));
        }
    }

    /** Starts to read a range, or the whole object if the range is null. */
    private ResponseInputStream<GetObjectResponse> open(String key, String range)
            throws StoreException {
        String name = nameOf(key);
        return connector.client().getObject(get -> get.bucket(bucket).key(name).range(range));
    }

    private static ByteBuffer read(InputStream body, int bytes) throws IOException {
        byte[] result = new byte[bytes];
        int found = body.readNBytes(result, 0, bytes);
        if (found < bytes) {
            throw new EOFException("the answer ended after " + found + " of " + bytes + " bytes");
        }
        return ByteBuffer.wrap(result);
    }

    /** Rejects a success that lacks a field which S3 always sends, such as the page of a proxy. */
    private void requireS3(Object field, Action action, String key) throws StoreException {
        if (field == null) {
            throw failures.of(
                    Kind.UNAVAILABLE,
                    action,
                    key,
                    "the answer is not one of S3. Check tier.s3.endpoint and any proxy");
        }
    }

    @Override
    public List<Listed> list(String folder, String afterKey) throws StoreException {
        ListObjectsV2Request.Builder request =
                ListObjectsV2Request.builder()
                        .bucket(bucket)
                        .prefix(prefix + ObjectKeys.requireFolder(folder))
                        .startAfter(afterKey.isEmpty() ? null : prefix + afterKey);
        String token = null;
        for (int pages = 0; pages < MAX_PAGES; pages++) {
            ListObjectsV2Response page = readPage(request.continuationToken(token).build(), folder);
            List<Listed> objects = objectsOf(page, folder, afterKey);
            if (!objects.isEmpty() || !page.isTruncated()) { // more may follow an empty page
                return objects;
            }
            String next = page.nextContinuationToken();
            if (next == null || next.isEmpty() || next.equals(token)) {
                break;
            }
            token = next;
        }
        throw failures.of(
                Kind.UNAVAILABLE,
                Action.LIST,
                folder,
                "the listing does not reach its end. Check that the store supports ListObjectsV2");
    }

    private ListObjectsV2Response readPage(ListObjectsV2Request request, String folder)
            throws StoreException {
        try {
            ListObjectsV2Response page = connector.client().listObjectsV2(request);
            requireS3(page.isTruncated(), Action.LIST, folder);
            return page;
        } catch (SdkException | UncheckedIOException e) {
            throw failures.translate(Action.LIST, folder, e);
        }
    }

    private List<Listed> objectsOf(ListObjectsV2Response page, String folder, String afterKey) {
        return page.contents().stream()
                .filter(object -> object.key() != null && object.key().startsWith(prefix + folder))
                .map(object ->
                        new Listed(
                                object.key().substring(prefix.length()),
                                Objects.requireNonNullElse(object.size(), 0L)))
                .filter(object ->
                        ObjectKeys.isKey(object.key()) && object.key().compareTo(afterKey) > 0)
                .sorted(Comparator.comparing(Listed::key))
                .toList();
    }

    /**
     * Lists objects, and skips the rest of the folder in which a page ends. A listing with a
     * delimiter would not do, because SeaweedFS names folders whose objects were all deleted.
     */
    @Override
    public List<String> folders(String folder) throws StoreException {
        Set<String> names = new TreeSet<>();
        String afterKey = "";
        for (List<Listed> page = list(folder, ""); !page.isEmpty(); page = list(folder, afterKey)) {
            for (Listed object : page) {
                afterKey = object.key();
                int slash = afterKey.indexOf('/', folder.length());
                if (slash >= 0) {
                    names.add(afterKey.substring(folder.length(), slash));
                    afterKey = afterKey.substring(0, slash) + "/~"; // above all characters of keys
                }
            }
        }
        return List.copyOf(names);
    }

    @Override
    public void delete(String key) throws StoreException {
        String name = nameOf(key);
        try {
            connector.client().deleteObject(delete -> delete.bucket(bucket).key(name));
        } catch (SdkException | UncheckedIOException e) {
            StoreException failure = failures.translate(Action.DELETE, key, e);
            if (failure.kind() != Kind.MISSING) { // S3 succeeds then, but some other stores do not
                throw failure;
            }
        }
    }

    private String nameOf(String key) {
        return prefix + ObjectKeys.requireKey(key);
    }

    @Override
    public String location() {
        return failures.url("").replaceFirst("/$", "");
    }

    @Override
    public void close() {
        connector.close();
    }
}
