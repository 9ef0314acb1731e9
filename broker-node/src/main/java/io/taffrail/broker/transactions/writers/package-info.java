// SPDX-License-Identifier: Apache-2.0
/**
 * This package decides about transactional producers, which are called writers: when one is opened,
 * closed or forgotten, which process holds a name and which is fenced, and whether there is memory
 * for more. It is pure.
 */
package io.taffrail.broker.transactions.writers;
