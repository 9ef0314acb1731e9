// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps this broker's copy of the cluster's metadata, and sends requests to the active
 * controller ({@code ControllerClient}). {@code MetadataFollower} receives the controller's feed on
 * the metadata thread, and lets the replicas carry out each change before {@code ClusterState}
 * publishes the new image. Images are immutable, so any thread may read them. The comment of {@code
 * broker.admin} has the whole path of a change.
 */
package io.taffrail.broker.state.metadata;
