// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the methods of AdminService that concern brokers, controllers and the
 * placement of replicas: descriptions of the cluster, elections, reassignments, decommissioning,
 * feature levels and the acceptance of lost records. It also collects from the brokers what the
 * controllers do not know, such as the sizes of partitions and the progress of copies.
 */
package io.taffrail.broker.admin.cluster;
