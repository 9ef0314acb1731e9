// SPDX-License-Identifier: Apache-2.0
/** The command {@code apply}: topics, rules and quotas from a file. */
package io.taffrail.cli.apply;
