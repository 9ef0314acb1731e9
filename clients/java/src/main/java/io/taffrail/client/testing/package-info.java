// SPDX-License-Identifier: Apache-2.0
/**
 * This package starts a node for the tests of applications ({@code TaffrailNode}). It needs JUnit
 * 5, which the application brings.
 */
package io.taffrail.client.testing;
