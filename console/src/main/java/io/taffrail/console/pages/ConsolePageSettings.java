// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.console.values.TopicTypes;

/** Settings of the console that the pages depend on. */
public record ConsolePageSettings(String clusterName, boolean readOnly, TopicTypes types) {}
