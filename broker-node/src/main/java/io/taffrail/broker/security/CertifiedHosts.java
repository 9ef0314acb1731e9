// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Ascii;
import com.google.common.net.InetAddresses;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;

/** Hosts for which Java's clients accept a server's certificate (RFC 6125, 6.4). */
record CertifiedHosts(List<String> names) {
    static CertifiedHosts of(X509Certificate certificate) {
        List<?> dns = CertificateMapping.values("dns", certificate);
        Stream<String> names =
                (dns.isEmpty() ? CertificateMapping.values("cn", certificate) : dns)
                        .stream()
                                .map(Object::toString)
                                .filter(name -> !InetAddresses.isInetAddress(name));
        Stream<String> addresses =
                CertificateMapping.values("ip", certificate).stream().map(Object::toString);
        return new CertifiedHosts(
                Stream.concat(names, addresses).map(CertifiedHosts::canonical).toList());
    }

    private static String canonical(String host) {
        return InetAddresses.isInetAddress(host)
                ? InetAddresses.toAddrString(InetAddresses.forString(host))
                : Ascii.toLowerCase(host).replaceFirst("\\.$", "");
    }

    boolean include(String host) {
        String name = canonical(host);
        return names.contains(name) || names.contains(name.replaceFirst("^[^.]+\\.", "*."));
    }
}
