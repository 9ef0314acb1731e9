// SPDX-License-Identifier: Apache-2.0
/** Support for the tests of applications. Needs JUnit 5, which the application brings. */
package io.taffrail.client.testing;
