// SPDX-License-Identifier: Apache-2.0
/** Tests of one node under load, with slow readers, many slots and many partitions. */
package io.taffrail.node.load;
