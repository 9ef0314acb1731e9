// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

/**
 * File or directory, without its name. Used only under the disk's lock, like everything that it
 * contains.
 */
sealed interface Node permits FileNode, DirectoryNode {}
