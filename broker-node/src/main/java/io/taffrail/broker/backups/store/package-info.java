// SPDX-License-Identifier: Apache-2.0
/**
 * This package gives the admin methods what they need of this broker's backups and object store.
 * Before tiering or backups are turned on, {@code ObjectStoreCheck} checks that all live brokers
 * reach the same store and may do everything there (S13).
 */
package io.taffrail.broker.backups.store;
