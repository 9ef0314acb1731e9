// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

/**
 * Represents a registered listener, which is removed when this object is closed. A call of the
 * listener that has already begun may still finish. It may be closed twice.
 */
@FunctionalInterface
public interface ListenerRegistration extends AutoCloseable {
    @Override
    void close();
}
