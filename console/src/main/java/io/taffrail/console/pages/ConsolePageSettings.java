// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.console.values.TopicTypes;

/** Holds the settings of the web console that its pages depend on. */
public record ConsolePageSettings(String clusterName, boolean readOnly, TopicTypes types) {}
