// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.config.TlsConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.NoHttpResponseException;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.HttpClientConnection;
import org.apache.hc.core5.http.io.HttpResponseInformationCallback;
import org.apache.hc.core5.http.io.SocketConfig;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/**
 * Apache HttpClient, set up to pass signed requests and their answers on unchanged. Thread-safe.
 */
final class S3Http implements AutoCloseable {
    private static final Timeout CONNECT_TIMEOUT = Timeout.ofSeconds(5);

    /** Time after which servers and firewalls may have dropped a connection. */
    private static final TimeValue MAX_IDLE = TimeValue.ofSeconds(5);

    private final HttpProxyChooser proxies;
    private final PoolingHttpClientConnectionManager pool;
    private final CloseableHttpClient client;

    /**
     * Creates a client.
     *
     * @param patience time that each read may take
     */
    S3Http(SSLContext tls, HttpProxyChooser proxies, Timeout patience) {
        this.proxies = proxies;
        pool =
                PoolingHttpClientConnectionManagerBuilder.create()
                        .setConnectionFactory(noSocket -> new S3Connection())
                        .setDnsResolver(new FirstAddress())
                        .setTlsSocketStrategy(
                                new DefaultClientTlsStrategy(
                                        tls, HostnameVerificationPolicy.BUILTIN, null))
                        .setDefaultTlsConfig(
                                TlsConfig.custom().setHandshakeTimeout(patience).build())
                        .setDefaultSocketConfig(
                                SocketConfig.custom()
                                        .setSoTimeout(patience)
                                        .setTcpNoDelay(true)
                                        .build())
                        .setDefaultConnectionConfig(
                                ConnectionConfig.custom()
                                        .setConnectTimeout(CONNECT_TIMEOUT)
                                        .setSocketTimeout(patience)
                                        .build())
                        .setMaxConnTotal(StoreRequestThreads.MAX_THREADS)
                        .setMaxConnPerRoute(StoreRequestThreads.MAX_THREADS)
                        .build();
        client =
                HttpClients.custom()
                        .setConnectionManager(pool)
                        .setRoutePlanner(new Routes())
                        .setRequestExecutor(new Sender())
                        .setKeepAliveStrategy((answer, context) -> MAX_IDLE)
                        .setDefaultRequestConfig(
                                RequestConfig.custom()
                                        .setAuthenticationEnabled(false)
                                        .setProtocolUpgradeEnabled(false)
                                        .build())
                        .disableAuthCaching()
                        .disableAutomaticRetries()
                        .disableConnectionState()
                        .disableContentCompression()
                        .disableCookieManagement()
                        .disableRedirectHandling()
                        .build();
    }

    /**
     * Returns an answer whose body is still to be read. Cancelling the request frees its
     * connection.
     */
    ClassicHttpResponse send(URI target, HttpUriRequestBase request) throws IOException {
        pool.closeExpired();
        Attempt first = new Attempt(target, proxies.of(target));
        try {
            return execute(request, first);
        } catch (NoHttpResponseException
                | ConnectionClosedException
                | SocketException
                | SSLException e) {
            if (!first.mayBeStale || request.isCancelled()) {
                throw e;
            }
            // The server had closed it, and probably the older ones too. All requests are
            // idempotent.
            pool.closeIdle(TimeValue.ZERO_MILLISECONDS);
            return execute(request, new Attempt(target, first.proxy));
        }
    }

    private ClassicHttpResponse execute(HttpUriRequestBase request, Attempt attempt)
            throws IOException {
        try {
            return client.executeOpen(null, request, attempt);
        } catch (IllegalStateException e) {
            throw new IOException(e); // the request was cancelled, or the pool is closed
        } catch (IOException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            if (attempt.awaitsProxy) {
                throw new StoreException(
                        StoreException.Kind.UNAVAILABLE,
                        attempt.blameProxy(S3Failures.reasonOf(e)),
                        e);
            }
            throw e;
        }
    }

    @Override
    public void close() {
        client.close(CloseMode.IMMEDIATE);
    }

    /** The way of one request, and how far it got. */
    private static final class Attempt extends HttpClientContext {
        final URI target;
        final Optional<HttpProxyChooser.Server> proxy;
        boolean awaitsProxy;
        boolean mayBeStale;

        Attempt(URI target, Optional<HttpProxyChooser.Server> proxy) {
            this.target = target;
            this.proxy = proxy;
            awaitsProxy = proxy.isPresent();
        }

        String blameProxy(String reason) {
            return "cannot reach %s:%d through %s. Check the proxy, %s_PROXY and NO_PROXY (%s)"
                    .formatted(
                            target.getHost(),
                            HttpProxyChooser.portOf(target),
                            proxy.orElseThrow(),
                            target.getScheme().toUpperCase(Locale.ROOT),
                            reason);
        }
    }

    /**
     * Resolver of one address. With more, the last one's failure would hide an untrusted
     * certificate.
     */
    private static final class FirstAddress extends SystemDefaultDnsResolver {
        @Override
        public InetAddress[] resolve(String host) throws UnknownHostException {
            return new InetAddress[] {super.resolve(host)[0]};
        }
    }

    private static final class Routes extends DefaultRoutePlanner {
        Routes() {
            super(null);
        }

        @Override
        protected HttpHost determineProxy(HttpHost target, HttpContext context) {
            return ((Attempt) context)
                    .proxy
                    .map(proxy -> new HttpHost(proxy.host(), proxy.port()))
                    .orElse(null);
        }
    }

    /**
     * Last step before the connection. Unlike an interceptor, it also sees the request for a
     * tunnel.
     */
    private static final class Sender extends HttpRequestExecutor {
        Sender() {
            super(S3Connection.LIMITS, null, null);
        }

        @Override
        public ClassicHttpResponse execute(
                ClassicHttpRequest request,
                HttpClientConnection connection,
                HttpResponseInformationCallback unusedUpgrade,
                HttpContext context)
                throws IOException, HttpException {
            Attempt attempt = (Attempt) context;
            boolean opensTunnel = request.getMethod().equals("CONNECT");
            attempt.awaitsProxy = opensTunnel;
            if (opensTunnel || attempt.target.getScheme().equals("http")) {
                attempt.proxy
                        .flatMap(HttpProxyChooser.Server::authorization)
                        .ifPresent(value -> request.setHeader("Proxy-Authorization", value));
            }
            try {
                ClassicHttpResponse answer = super.execute(request, connection, null, context);
                attempt.awaitsProxy = false;
                if (opensTunnel) {
                    requireTunnel(answer, attempt);
                }
                return answer;
            } catch (Error e) {
                throw new IOException(e); // HttpClient would close its pool for good
            } finally {
                attempt.mayBeStale = ((S3Connection) connection).mayBeStale();
            }
        }

        private static void requireTunnel(ClassicHttpResponse answer, Attempt attempt)
                throws IOException {
            int status = answer.getCode();
            if (status / 100 == 2) {
                answer.setCode(
                        200); // HttpClient would take any other success for the store's answer
                return;
            }
            byte[] page =
                    answer.getEntity() == null
                            ? new byte[0]
                            : HttpErrorBody.read(answer.getEntity().getContent());
            throw new StoreException(
                    status == 403 || status == 407
                            ? StoreException.Kind.REFUSED
                            : StoreException.Kind.UNAVAILABLE,
                    attempt.blameProxy(
                            "HTTP "
                                    + status
                                    + " "
                                    + S3Failures.plain(HttpErrorBody.reason(answer, page))));
        }
    }
}
