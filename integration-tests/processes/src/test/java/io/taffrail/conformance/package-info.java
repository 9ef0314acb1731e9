// SPDX-License-Identifier: Apache-2.0
/**
 * Conformance suite of the client packages. One list of cases drives an adapter in each language,
 * and judges by the contents of the log. integration-tests/conformance/README.md has the adapters'
 * protocol.
 */
package io.taffrail.conformance;
