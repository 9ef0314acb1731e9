// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Files with which a client connects to a secured cluster. It uses TLS if any is set, and reads
 * them again when they change. Immutable.
 *
 * @param tlsCa PEM file with the CAs of the brokers; empty means those that Java trusts
 * @param tlsCert PEM file with the client's certificate
 * @param tlsKey PEM file with the key of that certificate
 * @param tokenFile file with a bearer token, which counts before the certificate. If it has
 *     expired, operations wait for its renewal until their own time limit. A poll throws after
 *     {@link ClientSettings#requestTimeout}, and works again after the renewal.
 * @param token bearer token that is never renewed, in place of a file
 */
public record Credentials(
        Optional<Path> tlsCa,
        Optional<Path> tlsCert,
        Optional<Path> tlsKey,
        Optional<Path> tokenFile,
        Optional<String> token) {
    /** No TLS and no identity. */
    public static final Credentials NONE =
            new Credentials(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    public Credentials {
        if (tlsCert.isPresent() != tlsKey.isPresent()) {
            throw new IllegalArgumentException(
                    "tls-cert and tls-key belong together: set both or none");
        }
        if (token.isPresent() && (tokenFile.isPresent() || !token.get().matches("[!-~]+"))) {
            throw new IllegalArgumentException(
                    "expected one token without spaces, and no token file beside it");
        }
    }

    /** Creates credentials that consist of files. */
    public Credentials(
            Optional<Path> tlsCa,
            Optional<Path> tlsCert,
            Optional<Path> tlsKey,
            Optional<Path> tokenFile) {
        this(tlsCa, tlsCert, tlsKey, tokenFile, Optional.empty());
    }

    public Credentials withCa(Path file) {
        return new Credentials(Optional.of(file), tlsCert, tlsKey, tokenFile, token);
    }

    public Credentials withCertificate(Path certificate, Path key) {
        return new Credentials(tlsCa, Optional.of(certificate), Optional.of(key), tokenFile, token);
    }

    public Credentials withTokenFile(Path file) {
        return new Credentials(tlsCa, tlsCert, tlsKey, Optional.of(file));
    }

    public Credentials withToken(String bearer) {
        return new Credentials(tlsCa, tlsCert, tlsKey, Optional.empty(), Optional.of(bearer));
    }

    /**
     * Returns these credentials, with the CAs and the identity of {@code others} if they have none.
     * Two identities are never mixed.
     */
    public Credentials or(Credentials others) {
        Credentials identity =
                tlsCert.isPresent() || tokenFile.isPresent() || token.isPresent() ? this : others;
        return new Credentials(
                tlsCa.or(others::tlsCa),
                identity.tlsCert,
                identity.tlsKey,
                identity.tokenFile,
                identity.token);
    }

    /** Returns the files, but not the token. */
    @Override
    public String toString() {
        return "Credentials[tlsCa=%s, tlsCert=%s, tlsKey=%s, tokenFile=%s]"
                .formatted(tlsCa, tlsCert, tlsKey, tokenFile);
    }
}
