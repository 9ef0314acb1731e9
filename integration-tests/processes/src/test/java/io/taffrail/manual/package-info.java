// SPDX-License-Identifier: Apache-2.0
/** Reading of the Markdown pages, and checks of their links. */
package io.taffrail.manual;
