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
 * Signs S3 requests with signature version 4 and {@code UNSIGNED-PAYLOAD}, also without TLS. The
 * SDK does this only with TLS, and would otherwise read each object a second time, for its SHA-256.
 * The signature still covers the header {@code Content-MD5}, which the server compares with the
 * body. Thread-safe.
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
