// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import com.google.protobuf.MessageLite;
import java.util.Optional;

/** Request of a method that has its own parser. Lets interceptors see the message in it. */
public interface ParsedRequest {
    /** Returns the message, or empty if the bytes are none. */
    Optional<MessageLite> parsed();

    /** Returns the size of the encoded message. */
    int bytes();

    /** Frees the memory of a request that no handler will get. */
    default void discard() {}

    /** Discards a request of any type. */
    static void discard(Object request) {
        if (request instanceof ParsedRequest own) {
            own.discard();
        }
    }
}
