// SPDX-License-Identifier: Apache-2.0
/** Web console: an ordinary client of a cluster that serves pages. {@link Console} assembles it. */
package io.taffrail.console;
