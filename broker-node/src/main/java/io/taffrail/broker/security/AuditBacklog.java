// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits the memory of audit log lines that are not written yet. One principal gets a quarter of
 * the limit, so that it cannot push out the lines of others. Thread-safe.
 */
final class AuditBacklog {
    private final long limitBytes;
    private final Map<String, Long> byPrincipal = new HashMap<>();
    private long totalBytes;

    AuditBacklog(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Counts an entry, unless a limit is reached already. So no entry is too large by itself. */
    synchronized boolean tryAdd(String principal, long bytes) {
        if (totalBytes >= limitBytes || byPrincipal.getOrDefault(principal, 0L) >= limitBytes / 4) {
            return false;
        }
        totalBytes += bytes;
        byPrincipal.merge(principal, bytes, Long::sum);
        return true;
    }

    synchronized void remove(String principal, long bytes) {
        totalBytes -= bytes;
        byPrincipal.merge(principal, -bytes, Long::sum);
        byPrincipal.remove(principal, 0L);
    }
}
