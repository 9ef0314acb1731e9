// SPDX-License-Identifier: Apache-2.0
/**
 * This package chooses the brokers for new replicas ({@code TopicPlacer}), and plans the moves that
 * even out racks, replicas, leaders and bytes ({@code BalancerPipeline}). It is pure, so the same
 * image gives the same placement on every controller.
 */
package io.taffrail.controller.placement;
