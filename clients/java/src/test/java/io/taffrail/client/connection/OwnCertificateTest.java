// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.model.HostPort;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class OwnCertificateTest {
    private static final String PEM =
"""
-----BEGIN CERTIFICATE-----
MIHIMHwCAQEwBQYDK2VwMBExDzANBgNVBAMMBnJlYWRlcjAeFw0yMDAxMDEwMDAw
MDBaFw0yMDA0MDEwMDAwMDBaMBExDzANBgNVBAMMBnJlYWRlcjAqMAUGAytlcAMh
ADtqJ7zOtqQtYqOo0CpvDXNlMhV3HeJDpjrASKGLWdopMAUGAytlcANBAAaDDo24
pZt846GQidX0LC1SipGlfuKq0epD1emlsCcVSK7JxblE0816hKn2ZMxoon7Kf1Td
l+Wj2Dkdv7kV/Qo=
-----END CERTIFICATE-----
""";

    private static String messageAt(String day, Status status) throws Exception {
        var parsed =
                (X509Certificate)
                        CertificateFactory.getInstance("X.509")
                                .generateCertificate(
                                        new ByteArrayInputStream(
                                                PEM.getBytes(StandardCharsets.UTF_8)));
        Status explained =
                new OwnCertificate("old.pem", List.of(parsed))
                        .explain(status, Instant.parse(day + "T00:00:00Z"));
        return RpcFailure.of(explained, null, HostPort.parseGiven("broker:1")).message();
    }

    @Test
    void aFailureNamesFileAndDateAndKeepsItsReason() throws Exception {
        for (Status status :
                List.of(
                        Status.UNAVAILABLE.withCause(new SSLHandshakeException("why")),
                        Status.UNAUTHENTICATED.withDescription("why"))) {
            assertThat(messageAt("2019-01-01", status))
                    .contains("old.pem is not valid before 2020-01-01", "why");
            assertThat(messageAt("2020-02-01", status)).contains("why").doesNotContain("old.pem");
            assertThat(messageAt("2021-01-01", status))
                    .contains("old.pem expired at 2020-04-01", "why");
        }
    }
}
