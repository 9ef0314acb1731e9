// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.Status;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Adds to a failed call's message that this client's certificate, or one of its issuers, is expired
 * or not valid yet. Such a certificate is still used, because a proxy may accept it, and a broker
 * names it in its audit log.
 *
 * @param origin file or setting, for messages
 */
record OwnCertificate(String origin, List<X509Certificate> chain) {
    static final OwnCertificate NONE = new OwnCertificate("", List.of());
    static final String SUBJECT = "the client certificate ";

    /** Returns why the chain is not valid at a time, if that is so. */
    Optional<String> problemAt(Instant now) {
        for (int i = 0; i < chain.size(); i++) {
            String which = SUBJECT + origin + (i > 0 ? " has an issuer that" : "");
            Instant start = chain.get(i).getNotBefore().toInstant();
            Instant end = chain.get(i).getNotAfter().toInstant();
            if (now.isAfter(end)) {
                return Optional.of(which + " expired at " + end + ": renew it");
            }
            if (now.isBefore(start)) {
                return Optional.of(which + " is not valid before " + start + ": check the clocks");
            }
        }
        return Optional.empty();
    }

    /** Puts the problem before the description of a failure that it may have caused. */
    Status explain(Status status, Instant now) {
        if (status.getCode() != Status.Code.UNAVAILABLE
                && status.getCode() != Status.Code.UNAUTHENTICATED
                && status.getCause() == null) {
            return status;
        }
        String reason = Objects.toString(status.getDescription(), status.getCode().name());
        return problemAt(now)
                .map(problem -> status.withDescription(problem + "; " + reason))
                .orElse(status);
    }
}
