// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines the settings of topics ({@code TopicSetting}), with their names,
 * descriptions, defaults and checks. It also reads sizes, rates and durations as people write them
 * ({@code Quantity}).
 */
package io.taffrail.model.config;
