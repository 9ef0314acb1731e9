// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * Owner of the SDK's client. It builds the client at the first request, because that reads files
 * and may ask the network for the region. After a failure, the next request tries again.
 * Thread-safe.
 */
final class S3Connector implements AutoCloseable {
    private final StoreSettings settings;
    private final Supplier<AwsCredentialsProvider> keySource;
    private final HttpProxyChooser proxies;
    private final Duration patience;
    private volatile AwsCredentialsProvider keys;
    private volatile S3Transport transport;
    private volatile S3Client client;
    private volatile boolean closed;
    private volatile boolean hasHadKeys;

    S3Connector(
            StoreSettings settings,
            Supplier<AwsCredentialsProvider> keySource,
            HttpProxyChooser proxies,
            Duration patience) {
        this.proxies = proxies;
        this.settings = settings;
        this.keySource = keySource;
        this.patience = patience;
    }

    synchronized S3Client client() throws StoreException {
        if (closed) {
            throw new StoreException(Kind.UNAVAILABLE, settings.location() + " is closed");
        }
        if (client == null) {
            transport = new S3Transport(tls(), proxies, patience);
            client = build(region());
            if (closed) {
                close();
            }
        }
        return client;
    }

    private S3Client build(Region region) throws StoreException {
        try {
            AwsCredentialsProvider source = keySource.get();
            keys = source;
            S3ClientBuilder builder =
                    S3Client.builder()
                            .httpClient(transport)
                            .region(region)
                            .credentialsProvider(() -> resolve(source))
                            .putAuthScheme(new S3Signing())
                            .defaultsMode(DefaultsMode.STANDARD)
                            // Content-MD5 and our checksums suffice. Many stores lack the SDK's.
                            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                            .serviceConfiguration(s3 ->
                                    s3.pathStyleAccessEnabled(settings.hasBucketInPath())
                                            .chunkedEncodingEnabled(false)
                                            // The transport decides this.
                                            .expectContinueEnabled(false))
                            .overrideConfiguration(
                                    all -> all.retryStrategy(AwsRetryStrategy.doNotRetry()));
            settings.endpoint().ifPresent(builder::endpointOverride);
            return builder.build();
        } catch (RuntimeException e) {
            throw refused("the AWS SDK rejects its settings. Check AWS_* and ~/.aws/config", e);
        }
    }

    private AwsCredentials resolve(AwsCredentialsProvider source) {
        try {
            AwsCredentials found = source.resolveCredentials();
            hasHadKeys = true;
            return found;
        } catch (RuntimeException e) {
            // A network error at the first request usually means that the machine has no role.
            if (hasHadKeys || S3Failures.isOverload(e)) {
                throw new UncheckedIOException(
                        failure(
                                Kind.UNAVAILABLE,
                                "the source of the keys fails. Check it if this lasts",
                                e));
            }
            throw new UncheckedIOException(
                    refused(
                            "no keys were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the pod or machine a role",
                            e));
        }
    }

    private SSLContext tls() throws StoreException {
        try {
            return TlsTrust.of(settings.caFile());
        } catch (IOException | GeneralSecurityException e) {
            throw refused(
                    "the trusted certificates are not readable. Set tier.s3.ca.file to a PEM file",
                    e);
        }
    }

    private Region region() throws StoreException {
        if (settings.region().isPresent()) {
            return Region.of(settings.region().get());
        }
        if (settings.endpoint().isPresent()) {
            // Outside AWS, the search for a region would wait for a service that is not there.
            return SdkSystemSetting.AWS_REGION
                    .getStringValue()
                    .filter(name -> !name.isBlank())
                    .map(Region::of)
                    .orElse(Region.US_EAST_1);
        }
        try {
            return new DefaultAwsRegionProviderChain().getRegion();
        } catch (RuntimeException e) {
            throw refused(
                    "the region is unknown. Set tier.s3.region, or tier.s3.endpoint for a store outside AWS",
                    e);
        }
    }

    private StoreException refused(String advice, Exception cause) {
        return failure(Kind.REFUSED, advice, cause);
    }

    private StoreException failure(Kind kind, String advice, Exception cause) {
        return new StoreException(
                kind,
                "cannot use %s: %s (%s)"
                        .formatted(settings.location(), advice, S3Failures.reasonOf(cause)),
                cause);
    }

    /** Takes no lock, because the first request may hang while it builds the client. */
    @Override
    public void close() {
        closed = true;
        if (client != null) {
            client.close();
            transport.close();
        }
        if (keys instanceof SdkAutoCloseable closeable) {
            closeable.close();
        }
    }
}
