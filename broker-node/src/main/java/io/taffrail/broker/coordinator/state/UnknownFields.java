// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Fields of a stored value that a newer build has written and that this build does not know. They
 * are kept when the value is changed.
 */
public interface UnknownFields {
    UnknownFields NONE = new UnknownFields() {};
}
