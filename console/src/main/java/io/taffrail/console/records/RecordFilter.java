// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.console.web.Parameters;
import io.taffrail.console.web.Refusal;
import io.taffrail.model.batch.RecordHeader;
import java.util.function.Predicate;

/** Search for a text in the bytes of records. It ignores the case of A to Z. */
public final class RecordFilter implements Predicate<ConsumerRecord> {
    private static final int LONGEST = 200;

    private final byte[] wanted;
    private final String where;

    RecordFilter(Parameters query) {
        if (query.raw("q").length() > LONGEST) {
            throw Refusal.invalid("A search has at most " + LONGEST + " characters.");
        }
        wanted = query.raw("q").getBytes(UTF_8);
        for (int i = 0; i < wanted.length; i++) {
            wanted[i] = lower(wanted[i]);
        }
        where = query.choice("in", "all", "key", "value", "headers");
    }

    @Override
    public boolean test(ConsumerRecord record) {
        return wanted.length == 0
                || (looksAt("key") && isIn(record.key()))
                || (looksAt("value") && isIn(record.value()))
                || (looksAt("headers") && record.headers().stream().anyMatch(this::isIn));
    }

    private boolean looksAt(String part) {
        return where.equals("all") || where.equals(part);
    }

    private boolean isIn(RecordHeader header) {
        return isIn(header.key().getBytes(UTF_8)) || isIn(Payload.bytesOf(header));
    }

    private boolean isIn(byte[] bytes) {
        int starts = bytes == null ? 0 : bytes.length - wanted.length + 1;
        for (int start = 0; start < starts; start++) {
            int same = 0;
            while (same < wanted.length && lower(bytes[start + same]) == wanted[same]) {
                same++;
            }
            if (same == wanted.length) {
                return true;
            }
        }
        return false;
    }

    private static byte lower(byte c) {
        return c >= 'A' && c <= 'Z' ? (byte) (c + 'a' - 'A') : c;
    }
}
