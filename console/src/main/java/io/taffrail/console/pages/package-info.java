// SPDX-License-Identifier: Apache-2.0
/** Handlers of the pages and forms. Their templates are in {@code src/main/jte}. */
package io.taffrail.console.pages;
