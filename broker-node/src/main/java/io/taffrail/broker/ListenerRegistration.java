// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

/**
 * Subscription that ends when it is closed. A call of the listener that has begun may still finish.
 * May be closed twice.
 */
@FunctionalInterface
public interface ListenerRegistration extends AutoCloseable {
    @Override
    void close();
}
