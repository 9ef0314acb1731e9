// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.CurrentSslContext;
import io.taffrail.api.transport.ReloadableFileValue;
import io.taffrail.api.transport.SecretFile;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.kafka.GatewaySettings.PemFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the certificates and the token of a Kafka gateway that runs in its own process, and reads
 * them again when their files change. If the new files cannot be used, it keeps the earlier
 * content. Thread-safe.
 */
final class GatewayFiles {
    private static final Logger LOG = LoggerFactory.getLogger(GatewayFiles.class);

    private final Optional<ReloadableFileValue<SslContext>> listener;
    private final Optional<ReloadableFileValue<SslContext>> cluster;
    private final Optional<ReloadableFileValue<String>> token;

    private GatewayFiles(
            Optional<ReloadableFileValue<SslContext>> listener,
            Optional<ReloadableFileValue<SslContext>> cluster,
            Optional<ReloadableFileValue<String>> token) {
        this.listener = listener;
        this.cluster = cluster;
        this.token = token;
    }

    static GatewayFiles load(GatewaySettings settings) throws IOException {
        GatewaySettings.ClusterFiles files = settings.cluster();
        // If clients bring tokens, the gateway has no identity that a call could get by mistake.
        Optional<PemFiles> identity = files.identity().filter(own -> settings.tls().isEmpty());
        Optional<Path> tokenFile = files.tokenFile().filter(own -> settings.tls().isEmpty());
        List<Path> clusterPaths =
                Stream.concat(
                                files.tlsCa().stream(),
                                identity.stream().flatMap(own -> pathsOf(own).stream()))
                        .toList();
        return new GatewayFiles(
                settings.tls().isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                ReloadableFileValue.load(
                                        pathsOf(settings.tls().get()),
                                        () -> server(settings.tls().get()))),
                files.equals(GatewaySettings.ClusterFiles.NONE)
                        ? Optional.empty()
                        : Optional.of(
                                ReloadableFileValue.load(
                                        clusterPaths, () -> client(identity, files.tlsCa()))),
                tokenFile.isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                ReloadableFileValue.load(
                                        List.of(tokenFile.get()),
                                        () -> SecretFile.bearer(tokenFile.get()))));
    }

    private static List<Path> pathsOf(PemFiles files) {
        return List.of(files.certificate(), files.key());
    }

    private static SslContext server(PemFiles files) throws IOException {
        TlsIdentity own = TlsIdentity.read(files.certificate(), files.key());
        own.requireServerUsage();
        return TlsContexts.serverOfOtherProtocols(own);
    }

    private static SslContext client(Optional<PemFiles> identity, Optional<Path> authorities)
            throws IOException {
        return TlsContexts.client(
                identity.isEmpty()
                        ? Optional.empty()
                        : Optional.of(
                                TlsIdentity.read(
                                        identity.get().certificate(), identity.get().key())),
                TlsContexts.trust(authorities));
    }

    GatewayTls contexts() {
        return new GatewayTls(
                listener.map(CurrentSslContext::new), cluster.map(CurrentSslContext::new));
    }

    /** Returns the value of the gateway's own Authorization header. */
    Optional<String> authorization() {
        return token.map(ReloadableFileValue::get);
    }

    void refresh() {
        Stream.<Optional<? extends ReloadableFileValue<?>>>of(listener, cluster, token)
                .flatMap(Optional::stream)
                .forEach(files -> {
                    try {
                        files.refresh();
                    } catch (IOException e) {
                        LOG.warn(
                                "keeping the certificates and the token in use: {}",
                                e.getMessage());
                    }
                });
    }
}
