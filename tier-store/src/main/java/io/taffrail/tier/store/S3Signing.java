// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.http.auth.aws.scheme.AwsV4AuthScheme;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignRequest;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignedRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.IdentityProvider;
import software.amazon.awssdk.identity.spi.IdentityProviders;

/**
 * Signature version 4 with {@code UNSIGNED-PAYLOAD}. The SDK does this only with TLS. Without TLS
 * it would read each object a second time, for its SHA-256. The signature still covers the header
 * {@code ObjectContent-MD5}, which the store compares with the body. Thread-safe.
 */
final class S3Signing implements AwsV4AuthScheme, AwsV4HttpSigner {
    private final AwsV4HttpSigner standard = AwsV4HttpSigner.create();

    @Override
    public String schemeId() {
        return SCHEME_ID;
    }

    @Override
    public IdentityProvider<AwsCredentialsIdentity> identityProvider(IdentityProviders providers) {
        return providers.identityProvider(AwsCredentialsIdentity.class);
    }

    @Override
    public AwsV4HttpSigner signer() {
        return this;
    }

    @Override
    public SignedRequest sign(SignRequest<? extends AwsCredentialsIdentity> request) {
        if (request.payload().isEmpty()) {
            return standard.sign(request);
        }
        SignedRequest headers =
                standard.sign(
                        request.toBuilder()
                                .payload(null)
                                .putProperty(PAYLOAD_SIGNING_ENABLED, false)
                                .putProperty(CHUNK_ENCODING_ENABLED, false)
                                .build());
        return headers.toBuilder().payload(request.payload().get()).build();
    }

    @Override
    public CompletableFuture<AsyncSignedRequest> signAsync(
            AsyncSignRequest<? extends AwsCredentialsIdentity> request) {
        return standard.signAsync(request);
    }
}
