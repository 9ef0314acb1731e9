// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConsoleOriginCheckTest {
    private static final String OWN = "http://localhost:9680";

    private final ConsoleOriginCheck guard = new ConsoleOriginCheck(List.of("Logs.example"), false);

    private boolean admits(String method, String... pairs) {
        Map<String, String> headers = new HashMap<>(Map.of("Host", "localhost:9680"));
        for (int i = 0; i < pairs.length; i += 2) {
            headers.put(pairs[i], pairs[i + 1]);
        }
        return guard.objection(method, name -> headers.getOrDefault(name, "")).isEmpty();
    }

    @Test
    void admitsOnlyItsOwnHostNames() {
        assertThat(List.of("localhost", "127.0.0.1:1", "[::1]:9680", "logs.EXAMPLE"))
                .allMatch(host -> admits("GET", "Host", host));
        assertThat(
                        List.of(
                                "",
                                "other.example:9680",
                                "localhost.other.example",
                                "127.0.0.1.other.example"))
                .noneMatch(host -> admits("GET", "Host", host));
    }

    @Test
    void aChangeNeedsTheOwnOrigin() {
        assertThat(admits("POST", "Origin", OWN)).isTrue();
        assertThat(
                        List.of(
                                "",
                                "null",
                                "http://localhost:8080",
                                "http://other.example",
                                OWN + ".other.example"))
                .noneMatch(origin -> admits("POST", "Origin", origin));
    }

    @Test
    void anotherSiteMayOnlyLinkToAPage() {
        assertThat(admits("GET", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"))
                .isTrue();
        assertThat(admits("GET", "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "image"))
                .isFalse();
        assertThat(admits("GET", "Sec-Fetch-Site", "same-site", "Sec-Fetch-Dest", "iframe"))
                .isFalse();
        assertThat(admits("GET", "Origin", "http://other.example")).isFalse();
    }

    @Test
    void onlyTheBrowserCanConfirmAPortThatAProxyHasDropped() {
        assertThat(
                        admits(
                                "POST",
                                "Host",
                                "localhost",
                                "Origin",
                                OWN,
                                "Sec-Fetch-Site",
                                "same-origin"))
                .isTrue();
        assertThat(admits("POST", "Host", "localhost", "Origin", OWN)).isFalse();
        assertThat(
                        admits(
                                "POST",
                                "Origin",
                                "http://other.example:1",
                                "Sec-Fetch-Site",
                                "same-origin"))
                .isFalse();
    }
}
