// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests that the manual lists every setting of the client, with its default. */
class SettingsPagesTest {
    private static final String PAGE = "docs/reference/java.md";
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\| (.+?) \\|");

    /** Component that only records whether {@code withOutOfRange} was called. */
    private static final String NO_SETTING = "outOfRangeChosen";

    @Test
    void theReferenceListsTheSettingsOfClientAndProducer() throws Exception {
        assertListed(ClientSettings.of("host:9650"));
        assertListed(ProducerSettings.defaults());
    }

    @Test
    void theReferenceListsTheSettingsOfAllConsumers() throws Exception {
        assertListed(ConsumerSettings.defaults());
        assertListed(GroupConsumerSettings.defaults());
        assertListed(RetrySettings.defaults());
    }

    private static void assertListed(Record defaults) throws Exception {
        List<String> expected = new ArrayList<>();
        for (RecordComponent setting : defaults.getClass().getRecordComponents()) {
            String name = setting.getName();
            if (!name.equals(NO_SETTING)) {
                expected.add(name + " = " + text(name, setting.getAccessor().invoke(defaults)));
            }
        }
        String heading = defaults.getClass().getSimpleName();
        assertThat(rows(heading)).as("%s in %s", heading, PAGE).isEqualTo(expected);
    }

    private static List<String> rows(String heading) throws IOException {
        String text = Files.readString(Path.of("../..", PAGE));
        String section = text.substring(text.indexOf("\n### " + heading + "\n") + 1);
        return ROW.matcher(section.split("\n#", 2)[0])
                .results()
                .map(row -> row.group(1) + " = " + row.group(2))
                .toList();
    }

    private static String text(String name, Object value) {
        if (name.equals("bootstrap")) {
            return "required";
        }
        if (List.of(Optional.empty(), "", Credentials.NONE, AssignmentListener.NONE)
                .contains(value)) {
            return "none";
        }
        if (value instanceof Duration time) {
            return time.toMillisPart() == 0 ? time.toSeconds() + " s" : time.toMillis() + " ms";
        }
        if (value instanceof Integer bytes && name.endsWith("Bytes") && bytes % 1024 == 0) {
            return bytes % (1 << 20) == 0 ? (bytes >> 20) + " MiB" : (bytes >> 10) + " KiB";
        }
        if (value instanceof ConsumerSettings reading
                && reading.equals(
                        ConsumerSettings.defaults().withOutOfRange(reading.outOfRange()))) {
            return "`outOfRange` " + reading.outOfRange();
        }
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        return value.equals(StartFrom.earliest()) ? "earliest" : value.toString();
    }
}
