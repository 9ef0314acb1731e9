// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the choice of a proxy. Nothing connects. */
final class HttpProxyChooserTest {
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
    void followsNoProxy(URI target, String exempt, boolean isProxied) {
        assertThat(
                        new HttpProxyChooser(
                                        Map.of(
                                                "HTTPS_PROXY",
                                                "proxy.test:3128",
                                                "no_proxy",
                                                exempt))
                                .of(target)
                                .isPresent())
                .isEqualTo(isProxied);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "socks5://u:hunter2@proxy.test",
                "https://proxy.test",
                "http://u:hunter2@x@proxy.test",
                "http://my_proxy:3128",
                "http://u:hunter2 @proxy.test"
            })
    void warnsOnceOfAVariableThatCannotWork(String url) {
        Logger logger = (Logger) LoggerFactory.getLogger(HttpProxyChooser.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        HttpProxyChooser proxies = new HttpProxyChooser(Map.of("HTTPS_PROXY", url));
        try {
            assertThat(proxies.of(URI.create("https://a.test"))).isEmpty();
            assertThat(proxies.of(URI.create("https://b.test"))).isEmpty();
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(lines.list)
                .singleElement()
                .asString()
                .contains("HTTPS_PROXY", "%40", "with _")
                .doesNotContain("hunter2");
    }
}
