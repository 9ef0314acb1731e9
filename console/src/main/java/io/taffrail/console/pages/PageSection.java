// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import java.util.Optional;

/**
 * Figures for a part of a page.
 *
 * @param absence text that stands in their place if there are none
 */
public record PageSection<T>(Optional<T> value, String absence) {}
