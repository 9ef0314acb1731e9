// SPDX-License-Identifier: Apache-2.0
/** Commands that recover a cluster from the data directories of stopped nodes. */
package io.taffrail.cli.recovery;
