// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SignInPageTest {
    @Test
    void returnsOnlyToPagesOfTheConsole() {
        assertThat(SignInPage.local("/topic/groups?topic=a%20b"))
                .isEqualTo("/topic/groups?topic=a%20b");
        assertThat(
                        Stream.of(
                                        "",
                                        "//other.example",
                                        "/\\other.example",
                                        "https://other.example",
                                        "/\t/other",
                                        "/?a\r\nb")
                                .map(SignInPage::local))
                .containsOnly("/");
    }
}
