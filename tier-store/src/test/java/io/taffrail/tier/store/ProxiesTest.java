// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the choice of a proxy. Nothing connects. */
final class ProxiesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "https://s3.corp.test | '' | true",
                "http://s3.corp.test | '' | false",
                "https://s3.corp.test | * | false",
                "https://s3.corp.test | a, CORP.test | false",
                "https://s3.corp.test | .corp.test | false",
                "https://s3.corp.test | *.corp.test | false",
                "https://s3.corp.test | orp.test | true",
                "https://s3.corp.test | s3.corp.test:443 | false",
                "https://s3.corp.test | s3.corp.test:9000 | true",
                "https://s3.corp.test | 0.0.0.0/0 | true",
                "https://192.0.2.127 | 192.0.2.0/25 | false",
                "https://192.0.2.128 | 192.0.2.0/25 | true",
                "https://[2001:db8::1] | 2001:db8::/32 | false",
                "https://localhost | '' | false"
            })
    void followsNoProxy(URI target, String exempt, boolean isProxied) throws StoreException {
        assertThat(
                        new Proxies(Map.of("HTTPS_PROXY", "proxy.test:3128", "no_proxy", exempt))
                                .of(target)
                                .isPresent())
                .isEqualTo(isProxied);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "socks5://u:hunter2@proxy.test",
                "https://proxy.test",
                "http://u:hunter2 @proxy.test"
            })
    void namesAVariableThatCannotWork(String url) {
        assertThatThrownBy(
                        () ->
                                new Proxies(Map.of("HTTPS_PROXY", url))
                                        .of(URI.create("https://s3.test")))
                .hasMessageContaining("HTTPS_PROXY")
                .hasMessageNotContaining("hunter2");
    }
}
