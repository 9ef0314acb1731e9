// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.util.List;

/** Group of keys under one title in the documentation. */
record ConfigSection(String title, List<ConfigKey<?>> keys) {
    ConfigSection {
        keys = List.copyOf(keys);
    }
}
