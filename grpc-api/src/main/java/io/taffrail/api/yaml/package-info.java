// SPDX-License-Identifier: Apache-2.0
/**
 * This package reads YAML files for nodes, clients and the command line. It needs SnakeYAML on the
 * class path.
 */
package io.taffrail.api.yaml;
