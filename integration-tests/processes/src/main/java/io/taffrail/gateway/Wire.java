// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static com.google.common.base.Verify.verify;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.taffrail.model.HostPort;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * Connection that speaks any version of Kafka's requests. Their fields have the names of Kafka's
 * schemas, and a version ignores those that it lacks. It is far cheaper than a client of Kafka. For
 * one thread.
 */
public final class Wire implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Socket socket;

    public Wire(HostPort address) throws IOException {
        this(address, SocketFactory.getDefault());
    }

    Wire(HostPort address, SocketFactory sockets) throws IOException {
        socket = sockets.createSocket(address.host(), address.port());
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
    }

    /**
     * Returns a structure from alternating names and values. Other fields are null if possible, or
     * else empty or 0.
     */
    public static Map<String, Object> fields(Object... pairs) {
        Map<String, Object> fields = new HashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            fields.put((String) pairs[i], pairs[i + 1]);
        }
        return fields;
    }

    public JsonNode call(ApiKeys key, int version, Map<String, Object> request) throws IOException {
        send(key, version, request);
        return receive(key, version);
    }

    /** Sends one of Kafka's generated messages, and fills in the response. */
    public <R extends ApiMessage> R call(ApiMessage request, int version, R response)
            throws IOException {
        var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "wire", 0);
        ByteBuffer content =
                RequestUtils.serialize(
                        header.data(), header.headerVersion(), request, (short) version);
        ByteBuffer frame = ByteBuffer.wrap(callBare(Utils.toArray(content)));
        var _ = ResponseHeader.parse(frame, header.toResponseHeader().headerVersion());
        response.read(new ByteBufferAccessor(frame), (short) version);
        return response;
    }

    void send(ApiKeys key, int version, Map<String, Object> request) throws IOException {
        Struct header =
                struct(
                        RequestHeaderData.SCHEMAS[key.requestHeaderVersion((short) version)],
                        fields(
                                "request_api_key",
                                key.id,
                                "request_api_version",
                                version,
                                "client_id",
                                "wire"));
        Struct body = struct(key.messageType.requestSchemas()[version], request);
        int size = header.sizeOf() + body.sizeOf();
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size);
        header.writeTo(frame);
        body.writeTo(frame);
        socket.getOutputStream().write(frame.array());
    }

    /** Sends a frame without a header, and returns the content of the answer. */
    byte[] callBare(byte[] content) throws IOException {
        socket.getOutputStream()
                .write(
                        ByteBuffer.allocate(Integer.BYTES + content.length)
                                .putInt(content.length)
                                .put(content)
                                .array());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return in.readNBytes(in.readInt());
    }

    JsonNode receive(ApiKeys key, int version) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        ByteBuffer frame = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        ResponseHeaderData.SCHEMAS[key.responseHeaderVersion((short) version)].read(frame);
        Struct body = key.messageType.responseSchemas()[version].read(frame);
        verify(!frame.hasRemaining(), "%s bytes after the response", frame.remaining());
        return JSON.valueToTree(plain(body));
    }

    private static Struct struct(Schema schema, Map<?, ?> given) {
        Struct struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            struct.set(field, value(field.def.type, given.get(field.def.name)));
        }
        return struct;
    }

    private static Object value(Type type, Object given) {
        if (given == null && type.isNullable()) {
            return null;
        }
        if (type instanceof Schema schema) {
            return struct(schema, (Map<?, ?>) given);
        }
        if (type instanceof TaggedFields) {
            return new TreeMap<>();
        }
        if (type.isArray()) {
            Stream<?> items =
                    given instanceof List<?> list ? list.stream() : Stream.ofNullable(given);
            return items.map(item -> value(type.arrayElementType().orElseThrow(), item)).toArray();
        }
        Number number = given instanceof Number some ? some : 0;
        return switch (type.toString().replace("COMPACT_", "")) {
            case "BOOLEAN" -> Objects.requireNonNullElse(given, false);
            case "INT8" -> number.byteValue();
            case "INT16" -> number.shortValue();
            case "INT32" -> number.intValue();
            case "INT64" -> number.longValue();
            case "UUID" -> Objects.requireNonNullElse(given, Uuid.ZERO_UUID);
            case "STRING" -> Objects.requireNonNullElse(given, "");
            case "BYTES" -> Objects.requireNonNullElse(given, ByteBuffer.allocate(0));
            default -> given;
        };
    }

    private static Object plain(Object value) {
        if (value instanceof Struct struct) {
            Map<String, Object> fields = new LinkedHashMap<>();
            for (BoundField field : struct.schema().fields()) {
                if (!(field.def.type instanceof TaggedFields)) {
                    fields.put(field.def.name, plain(struct.get(field)));
                }
            }
            return fields;
        }
        if (value instanceof Object[] items) {
            return Stream.of(items).map(Wire::plain).toList();
        }
        if (value instanceof MemoryRecords records) {
            return batches(records);
        }
        if (value instanceof ByteBuffer bytes) {
            return HexFormat.of().formatHex(Utils.toArray(bytes));
        }
        return value instanceof Uuid ? value.toString() : value;
    }

    /**
     * Returns each batch with its last offset and its records. Like kafka-go, it takes markers for
     * records.
     */
    private static List<Object> batches(MemoryRecords records) {
        List<Object> batches = new ArrayList<>();
        for (var batch : records.batches()) {
            batch.ensureValid();
            List<Object> items = new ArrayList<>();
            for (var record : batch) {
                items.add(
                        fields(
                                "offset",
                                record.offset(),
                                "time",
                                record.timestamp(),
                                "key",
                                text(record.key()),
                                "value",
                                text(record.value()),
                                "headers",
                                Arrays.toString(record.headers())));
            }
            batches.add(fields("last_offset", batch.lastOffset(), "items", items));
        }
        return batches;
    }

    private static String text(ByteBuffer bytes) {
        return bytes == null ? null : Utils.utf8(bytes);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
