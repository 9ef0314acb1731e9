// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Accepts the TLS certificates of the cluster's nodes, and no others. It replaces the check of the
 * host name, which a client's certificate could pass too, and which fails when a node connects to
 * itself.
 */
final class NodeCertificateTrust extends X509ExtendedTrustManager {
    private final X509TrustManager authorities;
    private final SecurityConfig config;

    NodeCertificateTrust(X509TrustManager authorities, SecurityConfig config) {
        this.authorities = authorities;
        this.config = config;
    }

    private void requireNode(X509Certificate certificate) throws CertificateException {
        String principal =
                config.mapping()
                        .principalOf(certificate)
                        .orElseThrow(() ->
                                new CertificateException(
                                        "no rule of security.certificate.mapping matches "
                                                + certificate.getSubjectX500Principal()));
        if (!config.isNode(principal)) {
            throw new CertificateException(principal + " is not in security.nodes");
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        authorities.checkClientTrusted(chain, type);
        requireNode(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        authorities.checkServerTrusted(chain, type);
        requireNode(chain[0]);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }
}
