// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import static io.taffrail.http.Parameter.EXPECT;
import static io.taffrail.http.Parameter.IDEMPOTENCY_HEADER;
import static io.taffrail.http.Parameter.KEEP;
import static io.taffrail.http.Parameter.KEY;
import static io.taffrail.http.Parameter.LINES;
import static io.taffrail.http.Parameter.PARTITION;
import static io.taffrail.http.Parameter.TOMBSTONE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.Header;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.PartitionResult;
import io.taffrail.model.DueTimeHeader;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Stores the body of a request as one record, or as one for each line. All its records have the
 * same key, so they go to one partition. It never retries (H5).
 */
final class AppendRoute {
    /**
     * Headers that no other route may ignore. Go repeats a request that has one of the first two.
     */
    static final List<String> OWN_HEADERS =
            List.of(IdempotencyKeys.HEADER, IdempotencyKeys.OTHER_HEADER, DueTimeHeader.NAME);

    static final int MAX_LINES = 100_000;

    /** Limit for all copies of the key and the kept headers, which each line gets. */
    private static final int MAX_COPIED_BYTES = 8 << 20;

    private static final ByteString UTF8_MARK = ByteString.fromHex("efbbbf");
    private static final Pattern RAW_PLUS_IN_KEY = Pattern.compile("[?&]key=[^&]*\\+");

    private AppendRoute() {}

    static void serve(Request request) {
        AppendRequest.Builder append =
                AppendRequest.newBuilder()
                        .setTopic(request.variable(0))
                        .setResultsByPartition(true);
        request.number(PARTITION, 0, Integer.MAX_VALUE)
                .ifPresent(partition -> append.setPartition(partition.intValue()));
        request.number(EXPECT, 0, Long.MAX_VALUE).ifPresent(append::setExpectedBaseOffset);
        if (request.has(EXPECT) && !request.has(PARTITION)) {
            throw Mistake.INVALID_PARAMETER.because("expect needs partition");
        }
        Function<ByteString, Optional<String>> idempotencyKey = IdempotencyKeys.of(request);
        NewRecord common = keyAndHeaders(request);
        request.refuseTogether(LINES, TOMBSTONE);
        boolean isTombstone = request.flag(TOMBSTONE);
        if (isTombstone && !common.hasKey()) {
            throw Mistake.INVALID_PARAMETER.because("tombstone needs key");
        }
        boolean hasLines = request.flag(LINES);
        UnaryCall.start(
                request,
                LogServiceGrpc.getAppendMethod(),
                CallOptions.DEFAULT,
                body -> {
                    idempotencyKey.apply(body).ifPresent(append::setIdempotencyKey);
                    if (isTombstone) {
                        Request.requireNoBody(body);
                        return append.addRecords(common).build();
                    }
                    List<ByteString> values =
                            hasLines ? lines(body, request.exchange()) : List.of(body);
                    return append.addAllRecords(records(values, common)).build();
                },
                response -> {
                    var _ = request.exchange().respond(200, toJson(response));
                });
    }

    private static NewRecord keyAndHeaders(Request request) {
        NewRecord.Builder common = NewRecord.newBuilder();
        if (RAW_PLUS_IN_KEY.matcher(request.exchange().target()).find()) {
            throw Mistake.INVALID_PARAMETER.because(
                    "key has a +, which some senders mean as a space. Write a plus as %%2B, and a space as %%20");
        }
        request.bytes(KEY).ifPresent(common::setKey);
        Set<String> kept = new LinkedHashSet<>(request.headerNames(KEEP));
        kept.addAll(request.headerNames(IDEMPOTENCY_HEADER)); // a repetition could not add them
        kept.add(DueTimeHeader.NAME); // or a scheduled job would run at once
        for (String name : kept) {
            for (String value : request.exchange().headers(name)) {
                common.addHeaders(header(name, value));
            }
        }
        Optional<Long> delayMs = request.delayMs();
        if (delayMs.isPresent() && request.exchange().header(DueTimeHeader.NAME).isPresent()) {
            throw Mistake.INVALID_PARAMETER.because(
                    "delay cannot be used with the header %s", DueTimeHeader.NAME);
        }
        Optional<String> due = request.exchange().header(DueTimeHeader.NAME);
        if (due.isPresent() && DueTimeHeader.parse(due.get()).isEmpty()) {
            throw Mistake.INVALID_HEADER.because(
                    "the header %s must be milliseconds since 1970, but is '%s'",
                    DueTimeHeader.NAME, due.get());
        }
        delayMs.map(ms -> Long.toString(request.nowMs() + ms))
                .ifPresent(dueMs -> common.addHeaders(header(DueTimeHeader.NAME, dueMs)));
        return common.build();
    }

    private static Header.Builder header(String name, String value) {
        return Header.newBuilder().setKey(name).setValue(ByteString.copyFrom(value, ISO_8859_1));
    }

    private static List<NewRecord> records(List<ByteString> values, NewRecord common) {
        if (values.isEmpty() || values.getFirst().isEmpty()) {
            throw Mistake.INVALID_BODY.because(
                    "the body is empty. To delete a key, add the parameter tombstone");
        }
        if ((long) values.size() * common.getSerializedSize() > MAX_COPIED_BYTES) {
            throw Mistake.BODY_TOO_LARGE.because(
                    "the key and the kept headers of all lines have more than 8 MiB; send fewer lines");
        }
        return values.stream().map(value -> common.toBuilder().setValue(value).build()).toList();
    }

    /** Returns the lines that are not empty, without their ends and without a byte-order mark. */
    private static List<ByteString> lines(ByteString body, Exchange exchange) {
        if (exchange.header("content-type")
                .filter(type -> type.startsWith("multipart/"))
                .isPresent()) {
            throw Mistake.INVALID_BODY.because(
                    "lines needs the file itself as the body, and not a form with it");
        }
        if (!body.isValidUtf8()) {
            throw Mistake.INVALID_BODY.because(
                    "lines needs UTF-8 text. The body may be compressed, or UTF-16");
        }
        byte[] text = body.toByteArray();
        if (text.length > 0 && Bytes.indexOf(text, (byte) '\n') < 0) {
            throw Mistake.INVALID_BODY.because(
                    "the body has no line end. curl -d removes them from a file, so use --data-binary");
        }
        List<ByteString> lines = new ArrayList<>();
        int start = body.startsWith(UTF8_MARK) ? UTF8_MARK.size() : 0;
        for (int at = start; at <= text.length; at++) {
            if (at < text.length && text[at] != '\n') {
                continue;
            }
            int end = at > start && text[at - 1] == '\r' ? at - 1 : at;
            if (end > start) {
                lines.add(ByteString.copyFrom(text, start, end - start));
            }
            if (lines.size() > MAX_LINES) {
                throw Mistake.BODY_TOO_LARGE.because("the body has more than %d lines", MAX_LINES);
            }
            start = at + 1;
        }
        return lines;
    }

    /** Without {@code allow_partial}, a response means that every record is stored. */
    private static byte[] toJson(AppendResponse response) {
        PartitionResult result = response.getPartitions(0);
        return Json.object(json -> {
            json.writeNumberField("partition", result.getPartition());
            if (result.hasBaseOffset()) {
                Json.int64(json, "offset", result.getBaseOffset());
            }
            json.writeNumberField("count", result.getRecordCount());
            json.writeBooleanField("duplicate", result.getDuplicate());
        });
    }
}
