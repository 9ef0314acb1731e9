// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FormatTest {
    @Test
    void aLinkInTheTextOfASettingNamesItsPageInThePackage() {
        assertThat(Format.prose("Set `a`. See [traces](../operate/traces.md) (optional)."))
                .isEqualTo("Set a. See traces (docs/operate/traces.md) (optional).");
    }
}
