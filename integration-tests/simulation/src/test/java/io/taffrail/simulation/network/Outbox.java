// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.network;

import io.grpc.KnownLength;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Flow-control window of a call: counts the bytes that were sent and not yet taken by the receiver.
 */
final class Outbox {
    private static final int WINDOW_BYTES = 64 * 1024;

    private long outstanding;

    boolean isReady() {
        return outstanding < WINDOW_BYTES;
    }

    void sent(int bytes) {
        outstanding += bytes;
    }

    /** Subtracts bytes that the receiver took. Returns true if the call became ready by that. */
    boolean taken(int bytes) {
        boolean before = isReady();
        outstanding -= bytes;
        return !before && isReady();
    }

    static byte[] bytesOf(InputStream marshalled) {
        try (marshalled) {
            // readAllBytes allocates 8 KiB for each message.
            return marshalled instanceof KnownLength
                    ? marshalled.readNBytes(marshalled.available())
                    : marshalled.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
