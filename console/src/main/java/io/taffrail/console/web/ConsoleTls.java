// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import io.taffrail.api.transport.ReloadableFileValue;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the certificate and private key with which the console serves HTTPS, and reloads them when
 * their files change. If the new files cannot be used, it keeps the earlier certificate.
 */
public final class ConsoleTls {
    private static final Logger LOG = LoggerFactory.getLogger(ConsoleTls.class);

    /** Files with a certificate and its key. */
    public record PemFiles(Path certificate, Path key) {}

    private final ReloadableFileValue<SSLContext> context;
    private final SslContextFactory.Server factory = new SslContextFactory.Server();

    public ConsoleTls(PemFiles files) throws IOException {
        context =
                ReloadableFileValue.load(
                        List.of(files.certificate(), files.key()),
                        () ->
                                TlsContexts.jdk(
                                        Optional.of(
                                                TlsIdentity.read(files.certificate(), files.key())),
                                        TlsContexts.trust(Optional.empty())));
        factory.setSslContext(context.get());
        factory.setIncludeProtocols(TlsContexts.PROTOCOLS.toArray(String[]::new));
    }

    public SslContextFactory.Server factory() {
        return factory;
    }

    /** Uses the files for new connections if they have changed. */
    public void renew() {
        try {
            if (context.refresh()) {
                factory.reload(same -> same.setSslContext(context.get()));
            }
        } catch (Exception e) {
            LOG.warn("keeping the earlier certificate: {}", e.getMessage());
        }
    }
}
