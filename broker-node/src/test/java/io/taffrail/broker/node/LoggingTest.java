// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoggingTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "org.apache.ratis.thirdparty."})
    void eachHostWithoutAnAddressIsReportedOnce(String prefix) {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.addTurboFilter(new FailedLookupFilter());
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        Logger grpc = context.getLogger(prefix + "io.grpc.internal.ManagedChannelImpl");
        grpc.addAppender(lines);

        grpc.warn("[Channel<1>: (a:9650)] Failed to resolve name. status=Status{}");
        grpc.warn("[Channel<2>: (a:9650)] Failed to resolve name. status=Status{}");
        grpc.warn("[Channel<3>: (b:9650)] Failed to resolve name. status=Status{}");
        grpc.warn("[Channel<4>: (a:9650)] Another warning");

        assertThat(lines.list)
                .extracting(line -> line.getMessage().split(":", 2)[0])
                .containsExactly("[Channel<1>", "[Channel<3>", "[Channel<4>");
    }

    @Test
    void jsonLineHasTheMessageAsPeopleReadIt() {
        Logger logger = new LoggerContext().getLogger("test");
        LoggingEvent event =
                new LoggingEvent(
                        "test",
                        logger,
                        Level.WARN,
                        "{} is \"full\": {} bytes",
                        new IllegalStateException("the cause"),
                        new Object[] {"data", 5});
        event.setMDCPropertyMap(Map.of());

        String line = new String(new JsonLogEncoder().encode(event), StandardCharsets.UTF_8);

        assertThat(line)
                .contains("\"message\":\"data is \\\"full\\\": 5 bytes\"")
                .contains("\"message\":\"the cause\"")
                .doesNotContain("{} is", "formattedMessage")
                .endsWith("}\n");
    }
}
