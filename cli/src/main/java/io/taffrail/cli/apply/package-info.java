// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail apply}, which reads topics, queues, users, rules and quotas from
 * a file, decides how the cluster differs, and makes the changes.
 */
package io.taffrail.cli.apply;
