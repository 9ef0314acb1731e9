// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.primitives.Bytes;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.console.values.JsonLayout;
import io.taffrail.console.values.KeyValueDecoders;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.values.PayloadFormat;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.batch.RecordHeader;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tests whether a record contains the text that a user of the web console searches for, as the list
 * or the page of a record would show it. Without a message type or a chosen format, it also
 * searches the raw bytes. It ignores the case of A to Z.
 */
public final class RecordTextFilter implements Predicate<ConsumerRecord> {
    private static final int LONGEST = 200;

    private final String wanted;
    private final String wantedBytes;
    private final String wantedSpaced;
    private final Optional<byte[]> wantedHex;
    private final String where;
    private final KeyValueDecoders decoders;

    RecordTextFilter(HttpParameters query, KeyValueDecoders decoders) {
        if (query.raw("q").length() > LONGEST) {
            throw ConsoleRequestException.invalid(
                    "A search has at most " + LONGEST + " characters.");
        }
        wanted = Ascii.toLowerCase(query.raw("q"));
        wantedBytes = new String(wanted.getBytes(UTF_8), ISO_8859_1);
        wantedSpaced = wanted.replaceAll("\\s+", " "); // several lines may have been pasted
        wantedHex =
                Optional.of(wanted.replace(" ", ""))
                        .filter(digits -> digits.matches("([0-9a-f]{2})+"))
                        .map(HexFormat.of()::parseHex);
        where = query.choice("in", "all", "key", "value", "headers");
        this.decoders = decoders;
    }

    @Override
    public boolean test(ConsumerRecord record) {
        return wanted.isEmpty()
                || (looksAt("key") && isIn(record.key(), decoders.key()))
                || (looksAt("value") && isIn(record.value(), decoders.value()))
                || (looksAt("headers") && record.headers().stream().anyMatch(this::isIn));
    }

    private boolean looksAt(String part) {
        return where.equals("all") || where.equals(part);
    }

    private boolean isIn(RecordHeader header) {
        return isInText(header.key()) || isIn(PayloadText.bytesOf(header), PayloadDecoder.AUTO);
    }

    private boolean isIn(byte[] bytes, PayloadDecoder decoder) {
        if (bytes == null) {
            return false;
        }
        PayloadDecoder.Decoded decoded = decoder.decode(bytes);
        if (decoded instanceof PayloadDecoder.Json json) {
            return isInText(json.text())
                    || isInJson(json.text())
                    || (decoder.equals(PayloadDecoder.AUTO) && isInBytes(bytes));
        }
        if (decoded instanceof PayloadDecoder.Binary) {
            return isInBytes(bytes)
                    || wantedHex.filter(hex -> Bytes.indexOf(bytes, hex) >= 0).isPresent();
        }
        String text = new String(bytes, UTF_8);
        return isInText(text) || (decoder.form() == PayloadFormat.AUTO && isInJson(text));
    }

    private boolean isInBytes(byte[] bytes) {
        return Ascii.toLowerCase(new String(bytes, ISO_8859_1)).contains(wantedBytes);
    }

    private boolean isInText(String text) {
        String lower = Ascii.toLowerCase(text);
        return lower.contains(wanted) || PayloadText.line(lower).contains(wanted);
    }

    private boolean isInJson(String text) {
        if (!wantedSpaced.contains(" ") && !text.contains("\\")) {
            return false; // the layout changes only spaces and escapes
        }
        return Stream.of(JsonLayout.SPACED, JsonLayout.COMPACT)
                .flatMap(layout -> layout.of(text, Integer.MAX_VALUE).stream())
                .anyMatch(shown ->
                        isInText(shown) || Ascii.toLowerCase(shown).contains(wantedSpaced));
    }
}
