// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.apache.hc.core5.http.HttpResponse;

/**
 * Reads the body of an HTTP error from an object store or a proxy, and turns it into plain text for
 * a message. Stateless.
 */
final class HttpErrorBody {
    private static final int MAX_ERROR_BYTES = 64 << 10;

    private HttpErrorBody() {}

    /** Returns the start of an error's body, as far as it arrives. */
    static byte[] read(InputStream body) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        byte[] step = new byte[4 << 10];
        try {
            for (int read = body.read(step);
                    read >= 0 && text.size() < MAX_ERROR_BYTES;
                    read = body.read(step)) {
                text.write(step, 0, read);
            }
        } catch (IOException e) {
            // The status and the first words tell more than this failure.
        }
        return text.toByteArray();
    }

    /** Returns the phrase of the status, and the words of an error's body without their markup. */
    static String reason(HttpResponse answer, byte[] error) {
        String phrase = Objects.requireNonNullElse(answer.getReasonPhrase(), "");
        String words =
                new String(error, StandardCharsets.UTF_8)
                        .replaceAll("(?is)<(style|script)\\b.*?(</\\1>|$)|<[^<>]*>", " ")
                        .replaceAll("\\s+", " ")
                        .strip();
        return words.isEmpty() ? phrase : phrase + ": " + words;
    }
}
