// SPDX-License-Identifier: Apache-2.0
/** These tests run the Java client with the versions of libraries that users' projects impose. */
package io.taffrail.node.libraries;
