// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Response of HTTP/1.1 (RFC 9112): its head, and the stream of its body. For one thread. */
final class HttpAnswer extends InputStream {
    private static final int MAX_LINE_CHARS = 16 << 10;
    private static final int MAX_HEADERS = 200;
    private static final int MAX_ERROR_BYTES = 64 << 10;
    private static final Pattern STATUS =
            Pattern.compile("(?s)HTTP/1\\.([01]) ([1-9][0-9]{2})(.*)");

    private enum Framing {
        LENGTH,
        CHUNKS,
        UNTIL_CLOSE
    }

    private final InputStream source;
    private final int status;
    private final String phrase;
    private final Map<String, String> headers;
    private final boolean keepsAlive;
    private Framing framing = Framing.LENGTH;
    private long remainingBytes; // of the body, or of its present chunk

    private HttpAnswer(InputStream source, Matcher line, Map<String, String> headers)
            throws ProtocolException {
        this.source = source;
        this.status = Integer.parseInt(line.group(2));
        this.phrase = line.group(3).strip();
        this.headers = headers;
        this.keepsAlive =
                line.group(1).equals("1")
                        && !headers.getOrDefault("Connection", "")
                                .toLowerCase(Locale.ROOT)
                                .contains("close");
        if (status < 200 || status == 204 || status == 304) {
            return;
        }
        if ("chunked".equalsIgnoreCase(headers.get("Transfer-Encoding"))) {
            framing = Framing.CHUNKS;
            headers.remove("Content-Length");
        } else if (headers.containsKey("Content-Length")) {
            remainingBytes = length(headers.get("Content-Length"), 10);
        } else {
            framing = Framing.UNTIL_CLOSE;
            remainingBytes = Long.MAX_VALUE;
        }
    }

    /** Reads the head of the next response. */
    static HttpAnswer readFrom(InputStream source) throws IOException {
        String first = readLine(source);
        Matcher line = STATUS.matcher(first);
        if (!line.matches()) {
            throw new ProtocolException("the answer is not HTTP: " + first);
        }
        return new HttpAnswer(source, line, readHeaders(source));
    }

    private static Map<String, String> readHeaders(InputStream source) throws IOException {
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (int count = 0; count < MAX_HEADERS; count++) {
            String line = readLine(source);
            if (line.isEmpty()) {
                return headers;
            }
            int colon = line.indexOf(':');
            if (colon > 0) {
                headers.merge(
                        line.substring(0, colon),
                        line.substring(colon + 1).strip(),
                        (old, next) -> old.equals(next) ? old : old + "," + next);
            }
        }
        throw new ProtocolException("the answer has too many headers");
    }

    private static String readLine(InputStream source) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = source.read(); next != '\n'; next = source.read()) {
            if (next < 0) {
                throw new EOFException("the server has closed the connection");
            }
            if (line.append((char) next).length() > MAX_LINE_CHARS) {
                throw new ProtocolException("the answer has a line that is too long");
            }
        }
        return line.toString().stripTrailing();
    }

    private static long length(String text, int radix) throws ProtocolException {
        if (!text.matches(radix == 16 ? "0*\\p{XDigit}{1,15}" : "[0-9]{1,18}")) {
            throw new ProtocolException("the answer has the length " + text);
        }
        return Long.parseLong(text, radix);
    }

    int status() {
        return status;
    }

    Map<String, String> headers() {
        return headers;
    }

    /** Returns whether the body has been read, and its connection can take another request. */
    boolean allowsNextRequest() {
        return keepsAlive && framing == Framing.LENGTH && remainingBytes == 0;
    }

    /** Returns the start of an error's body, as far as it arrives. */
    static byte[] readError(InputStream body) {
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
    String reason(byte[] error) {
        String words =
                new String(error, StandardCharsets.UTF_8)
                        .replaceAll("(?is)<(style|script)\\b.*?(</\\1>|$)|<[^<>]*>", " ")
                        .replaceAll("\\s+", " ")
                        .strip();
        return words.isEmpty() ? phrase : phrase + ": " + words;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (remainingBytes == 0 && framing == Framing.CHUNKS) {
            beginChunk();
        }
        if (remainingBytes == 0) {
            return -1;
        }
        int read = source.read(into, offset, (int) Math.min(length, remainingBytes));
        if (read < 0 && framing != Framing.UNTIL_CLOSE) {
            throw new EOFException("the answer has ended " + remainingBytes + " bytes too early");
        }
        remainingBytes -= Math.max(0, read);
        if (remainingBytes == 0 && framing == Framing.CHUNKS && !readLine(source).isEmpty()) {
            throw new ProtocolException("a chunk of the answer exceeds its length");
        }
        return read;
    }

    private void beginChunk() throws IOException {
        remainingBytes = length(readLine(source).replaceFirst(";.*", "").strip(), 16);
        if (remainingBytes == 0) {
            var unused = readHeaders(source);
            framing = Framing.LENGTH;
        }
    }
}
