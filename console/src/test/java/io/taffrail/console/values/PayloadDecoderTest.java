// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Any;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.util.Durations;
import com.google.rpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PayloadDecoderTest {
    @TempDir private static Path folder;
    private static DescriptorSet set;
    private static MessageType status;

    /** The set lacks its import of Any, as after {@code protoc -o}. */
    @BeforeAll
    static void read() throws IOException {
        set =
                DescriptorSet.read(
                        Files.write(
                                folder.resolve("set"),
                                FileDescriptorSet.newBuilder()
                                        .addFile(Status.getDescriptor().getFile().toProto())
                                        .build()
                                        .toByteArray()));
        status = set.type("google.rpc.Status");
    }

    private static String show(PayloadDecoder decoder, byte[] bytes) {
        PayloadDecoder.Decoded decoded = decoder.decode(bytes);
        return decoded instanceof PayloadDecoder.Json json
                ? json.text().replace('"', '\'')
                : decoded.toString();
    }

    private static String typed(MessageType type, byte[] bytes) {
        return show(new PayloadDecoder(PayloadFormat.AUTO, Optional.of(type)), bytes);
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits.replace(" ", ""));
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }

    @Test
    void showsFieldNumbersWithoutASchema() {
        assertThat(
                        show(
                                PayloadDecoder.AUTO,
                                hex(
                                        "089601 12026869 1a020801 1a01ff 250000c03f 28ffffffffffffffff7f")))
                .isEqualTo(
                        "{'1':150,'2':'hi','3':[{'1':1},{'hex':'ff'}],'4':{'float':1.5,'integer':1069547520},'5':'9223372036854775807'}");
        assertThat(show(PayloadDecoder.AUTO, json("\n$" + "u".repeat(36)))).startsWith("{'1':'uuu");
        assertThat(List.of("hi", "\nline", "\033[31mred"))
                .allMatch(text ->
                        PayloadDecoder.AUTO.decode(json(text)) instanceof PayloadDecoder.Text);
        assertThat(
                        show(
                                new PayloadDecoder(PayloadFormat.INTEGER, Optional.empty()),
                                hex("fffffffffffffffe")))
                .isEqualTo("-2");
    }

    @Test
    void convertsJsonInBothDirections() throws Exception {
        String text =
                "{'code':-5,'message':'Köln <=>','details':[{'@type':'type.googleapis.com/google.protobuf.Duration','value':'3s'}]}";
        byte[] bytes =
                Status.newBuilder()
                        .setCode(-5)
                        .setMessage("Köln <=>")
                        .addDetails(Any.pack(Durations.fromSeconds(3)))
                        .build()
                        .toByteArray();

        assertThat(typed(status, bytes)).isEqualTo(text);
        assertThat(status.fromJson(json(text))).isEqualTo(bytes);
    }

    @Test
    void hidesNothingOfAValueThatDoesNotFit() {
        Map.of(
                        "0801 4801",
                        "has no field 9",
                        "0801 0802",
                        "several values for google.rpc.Status.code",
                        "1001",
                        "field 2 is no string",
                        "08ffffffffff01",
                        "no int32",
                        "1205 61",
                        "end too early",
                        "1a05 0a03612f62",
                        "lacks the type 'a/b'",
                        "0000000001",
                        "schema registry")
                .forEach((bytes, reason) ->
                        assertThat(typed(status, hex(bytes))).contains("Binary", reason));
        assertThat(typed(set.type("google.protobuf.Timestamp"), hex("08ffffffffffffffff7f")))
                .contains("not valid");
        assertThat(typed(set.type("google.protobuf.Value"), hex("2001 1a0161")))
                .contains("several values");
        assertThat(typed(set.type("google.protobuf.Struct"), hex("0a07 0a0161 12022001".repeat(2))))
                .contains("several values");
        assertThat(typed(set.type("google.protobuf.FieldMask"), hex("0a02 6142")))
                .contains("path 'aB'");
    }

    @Test
    void refusesJsonOfWhichAPartWouldBeLost() {
        for (String text :
                List.of(
                        "{'cod':1}",
                        "{'code':1,'code':2}",
                        "{} {}",
                        "{code:1}",
                        "{'code':1.5}",
                        "{'code':'1e536870000'}",
                        "{'message':'\\ud800'}",
                        "",
                        "null",
                        "[".repeat(10_000))) {
            assertThatThrownBy(() -> status.fromJson(json(text)), text)
                    .isInstanceOf(PayloadFormatException.class);
        }
    }

    @Test
    void refusesWhatOnlyJavasParserGuesses() {
        String any = "{'details':[{'@type':'a/google.protobuf.%s',%s}]}";
        for (String text :
                List.of(
                        "{'message':['a']}",
                        "{'message':1}",
                        "{'code':[1]}",
                        any.formatted("Duration", "'seconds':5"),
                        any.formatted("Duration", "'value':'1.0000000001s'"),
                        any.formatted("Timestamp", "'value':'2026-02-30T10:00:00Z'"),
                        any.formatted("Timestamp", "'value':'26-12-01T10:00:00Z'"),
                        any.formatted("Timestamp", "'value':'2026-12-01T10:00:00,5Z'"))) {
            assertThatThrownBy(() -> status.fromJson(json(text)), text)
                    .isInstanceOf(PayloadFormatException.class);
        }
    }

    @Test
    void keepsTheValuesOfTheWellKnownTypes() throws Exception {
        for (var each :
                Map.of(
                                "DoubleValue",
                                "-0.0",
                                "FloatValue",
                                "-0.0",
                                "UInt64Value",
                                "'18446744073709551615'",
                                "Timestamp",
                                "'2028-02-29T10:00:00.500Z'",
                                "FieldMask",
                                "'userId,a.b'",
                                "Struct",
                                "{'a':[true,null],'b':{}}")
                        .entrySet()) {
            MessageType type = set.type("google.protobuf." + each.getKey());
            assertThat(typed(type, type.fromJson(json(each.getValue()))))
                    .isEqualTo(each.getValue());
        }
    }

    @Test
    void limitsDepthFieldsAndSize() {
        Status deep = Status.getDefaultInstance();
        for (int i = 0; i < 500; i++) {
            deep = Status.newBuilder().addDetails(Any.pack(deep)).build();
        }
        byte[] wide = hex("1a00".repeat(100_001));

        assertThat(typed(status, deep.toByteArray())).contains("32 levels");
        assertThat(show(PayloadDecoder.AUTO, deep.toByteArray())).contains("'hex'");
        assertThat(typed(status, wide)).contains("100,000 fields");
        assertThat(show(new PayloadDecoder(PayloadFormat.FIELDS, Optional.empty()), wide))
                .contains("100,000 fields");
        assertThat(typed(status, new byte[5 << 20])).contains("4 MiB");
    }

    @Test
    void saysWhatIsWrongWithADescriptorSet() throws IOException {
        Path source = Files.writeString(folder.resolve("a.proto"), "syntax = \"proto3\";");
        Path partial =
                Files.write(
                        folder.resolve("partial"),
                        FileDescriptorSet.newBuilder()
                                .addFile(
                                        Status.getDescriptor().getFile().toProto().toBuilder()
                                                .addDependency("money.proto"))
                                .build()
                                .toByteArray());

        assertThatThrownBy(() -> DescriptorSet.read(source))
                .hasMessageContainingAll("no descriptor set", "buf build");
        assertThatThrownBy(() -> DescriptorSet.read(partial))
                .hasMessageContainingAll("money.proto", "--include_imports");
        assertThatThrownBy(() -> set.type("status")).hasMessageContaining("google.rpc.Status");
    }

    @Test
    void aTopicTakesItsOwnTypeOrThatOfTheLongestPrefix() {
        MessageType empty = set.type("google.protobuf.Empty");
        TopicTypes types = new TopicTypes(Map.of(), Map.of("*", empty, "a*", status, "a", empty));

        assertThat(Stream.of("a", "ab", "b").flatMap(topic -> types.ofValues(topic).stream()))
                .containsExactly(empty, status, empty);
    }
}
