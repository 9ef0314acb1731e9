// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import java.time.Instant;
import java.util.Optional;

/** Parts that all pages have. For the thread of one request. */
public final class Frame {
    private final String path;
    private final String user;
    private final boolean readOnly;
    private Optional<Instant> oldSince = Optional.empty();
    private String outage = "";

    Frame(String path, String user, boolean readOnly) {
        this.path = path;
        this.user = user;
        this.readOnly = readOnly;
    }

    void markOld(Instant time, String why) {
        if (oldSince.map(time::isBefore).orElse(true)) {
            oldSince = Optional.of(time);
            outage = why;
        }
    }

    public String path() {
        return path;
    }

    /** Returns the path of the entry in the navigation that this page belongs to. */
    public String section() {
        if (path.startsWith("/topic") || path.startsWith("/record")) {
            return "/topics";
        }
        return path.startsWith("/group") ? "/groups" : path.equals("/broker") ? "/" : path;
    }

    /** Returns the principal that has signed in, or an empty text. */
    public String user() {
        return user;
    }

    public boolean readOnly() {
        return readOnly;
    }

    /** Returns the time of the oldest figures, if the cluster has failed to renew some. */
    public Optional<Instant> oldSince() {
        return oldSince;
    }

    /** Returns the failure behind {@link #oldSince}, or an empty text. */
    public String outage() {
        return outage;
    }
}
