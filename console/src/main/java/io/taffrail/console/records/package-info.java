// SPDX-License-Identifier: Apache-2.0
/**
 * This package searches, tails and shows records in bounded memory. It also works out what a change
 * would destroy ({@code LossWarnings}, {@code RetentionLossForecast}), for the pages and for the
 * command line.
 */
package io.taffrail.console.records;
