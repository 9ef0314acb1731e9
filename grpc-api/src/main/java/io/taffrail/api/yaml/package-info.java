// SPDX-License-Identifier: Apache-2.0
/** Reading of YAML files, as nodes and clients share it. Needs SnakeYAML on the class path. */
package io.taffrail.api.yaml;
