// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509TrustManager;

/**
 * Checks that a change from the TLS files in use to new ones would not lock out clients or other
 * nodes. It is not enough that the new files are valid in themselves. So they are compared with the
 * files that worked until now, which show what clients and other nodes rely on.
 *
 * @param host host that this node advertises to clients
 */
record CertificateRenewalCheck(NodeTls inUse, NodeTls next, String host) {
    /** Throws if the change would lock out clients or other nodes. */
    void check(Instant now) throws IOException {
        if (now.isAfter(inUse.expiry())) {
            return; // they are locked out already
        }
        if (inUse.keyWarning().isEmpty() && next.keyWarning().isPresent()) {
            throw refusal(next.keyWarning().get());
        }
        checkHosts();
        if (!trusts(inUse.authorities(), next.own()) && !trusts(next.authorities(), inUse.own())) {
            throw refusal(
                    next.own().file()
                            + " and tls.ca change to another CA in one step, so nodes and clients with the"
                            + " earlier CA would be locked out. Put both CAs into tls.ca first, with Helm through tls.caBundle");
        }
        if (!Arrays.equals(inUse.shown().chain(), next.shown().chain())
                && hasKnownAuthority(inUse)
                && !hasKnownAuthority(next)) {
            throw refusal(
                    next.shown().file()
                            + " no longer leads to a CA of Java or of tls.ca. An intermediate CA may be missing");
        }
    }

    private void checkHosts() throws IOException {
        CertifiedHosts before = hostsOf(inUse);
        CertifiedHosts after = hostsOf(next);
        // Without the advertised host, clients use one of the others, and the brokers forward.
        List<String> used = before.include(host) ? List.of(host) : before.names();
        if (!used.isEmpty() && !after.include(host) && used.stream().noneMatch(after::include)) {
            throw refusal(
                    "%s is for the hosts %s, but clients connect to %s"
                            .formatted(
                                    next.shown().file(), after.names(), String.join(" or ", used)));
        }
    }

    /** Returns the hosts that only the earlier certificate names. */
    List<String> droppedHosts() {
        CertifiedHosts after = hostsOf(next);
        return hostsOf(inUse).names().stream().filter(name -> !after.include(name)).toList();
    }

    private static CertifiedHosts hostsOf(NodeTls tls) {
        return CertifiedHosts.of(tls.shown().chain()[0]);
    }

    private static boolean hasKnownAuthority(NodeTls tls) throws IOException {
        return trusts(tls.authorities(), tls.shown())
                || trusts(TlsContexts.trust(Optional.empty()), tls.shown());
    }

    private static boolean trusts(X509TrustManager authorities, TlsIdentity server) {
        if (authorities.getAcceptedIssuers().length == 0) {
            return false; // the JDK would throw an unchecked exception
        }
        try {
            authorities.checkServerTrusted(server.chain(), "UNKNOWN");
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    private static IOException refusal(String why) {
        return new IOException(why + ". If the change is intended, restart this node");
    }
}
