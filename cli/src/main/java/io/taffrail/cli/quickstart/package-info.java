// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail quickstart}, which gives a demonstration on a temporary cluster.
 */
package io.taffrail.cli.quickstart;
