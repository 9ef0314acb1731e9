// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of AdminService, with which clients see and change the cluster. This package
 * only assembles the service ({@code AdminMethods}). The handlers are in {@code topics}, {@code
 * cluster}, {@code access}, {@code health} and {@code watch}, and what they share is in {@code
 * requests}. The methods that restore are in {@code broker.backups.restore}.
 *
 * <p>A query is answered from this broker's metadata image. A change of metadata takes this path:
 *
 * <ol>
 *   <li>A client sends the change to any broker, which passes it to the active controller ({@code
 *       ControllerClient}).
 *   <li>The active controller checks it, adds the time and random ids, and appends it to the Raft
 *       log as a command ({@code ControllerGrpcService}).
 *   <li>Every controller applies the committed command with {@code ControllerState.decide}. This is
 *       pure, so all controllers decide alike. The result is a list of {@code MetadataChange}
 *       values, which {@code MetadataImage.apply} applies.
 *   <li>The controller's feed sends the changes to every broker. There {@code MetadataFollower}
 *       lets {@code ReplicaSupervisor} carry them out, before {@code ClusterState} publishes the
 *       new image.
 *   <li>The broker answers the client after it has published that image. So a client sees its own
 *       change through the same broker.
 * </ol>
 */
package io.taffrail.broker.admin;
