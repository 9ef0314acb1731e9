// SPDX-License-Identifier: Apache-2.0
/** Division of a node's heap and direct memory. Imports no other package of the broker. */
package io.taffrail.broker.memory;
