// SPDX-License-Identifier: Apache-2.0
/** Tests of the metrics, the dashboard and the alert rules. */
package io.taffrail.node.monitoring;
