// SPDX-License-Identifier: Apache-2.0
/**
 * This package handles the console's pages and forms. Their templates are in {@code src/main/jte}.
 */
package io.taffrail.console.pages;
