// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the stores of objects that never change: the interface, a directory, and a
 * bucket of S3. Only the classes whose names begin with {@code S3} import the AWS SDK, so other
 * nodes never load it.
 */
package io.taffrail.tier.store;
