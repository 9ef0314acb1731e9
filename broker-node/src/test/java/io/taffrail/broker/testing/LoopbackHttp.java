// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import com.google.common.reflect.Reflection;
import com.sun.net.httpserver.HttpServer;
import io.taffrail.broker.transport.http.HttpEndpoints;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** HTTP servers of tests, on a free port. */
public final class LoopbackHttp {
    private LoopbackHttp() {}

    /**
     * Creates a server. The JDK reads its limits for the first server of a JVM, so those of {@link
     * HttpEndpoints} are set before. Otherwise its tests would depend on the order of classes.
     */
    public static HttpServer create() throws IOException {
        Reflection.initialize(HttpEndpoints.class);
        return HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    }
}
