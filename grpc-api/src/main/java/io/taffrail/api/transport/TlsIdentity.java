// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;

/** Certificate with its private key. */
public final class TlsIdentity {
    private final X509Certificate[] chain;
    private final PrivateKey key;

    private TlsIdentity(X509Certificate[] chain, PrivateKey key) {
        this.chain = chain;
        this.key = key;
    }

    /** Reads both from PEM files, and checks that they belong together. */
    public static TlsIdentity read(Path certificate, Path key) throws IOException {
        X509Certificate[] chain =
                SecretFile.certificates(certificate).toArray(X509Certificate[]::new);
        return new TlsIdentity(chain, SecretFile.key(key, chain[0]));
    }

    /** Returns the certificate, followed by those of intermediate CAs. */
    public X509Certificate[] chain() {
        return chain.clone();
    }

    PrivateKey key() {
        return key;
    }
}
