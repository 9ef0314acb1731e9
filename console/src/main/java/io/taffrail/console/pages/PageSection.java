// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import java.util.Optional;

/**
 * Holds the figures for a section of a console page that can be shown without them, or the text
 * that explains why they are missing.
 *
 * @param absence text that stands in their place if there are none
 */
public record PageSection<T>(Optional<T> value, String absence) {}
