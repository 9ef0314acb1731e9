// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the commands that recover a cluster from the data directories of stopped nodes.
 */
package io.taffrail.cli.recovery;
