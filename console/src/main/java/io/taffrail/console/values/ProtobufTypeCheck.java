// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.FieldMask;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.WireFormat;
import com.google.protobuf.util.FieldMaskUtil;
import io.taffrail.console.values.WireReader.Field;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Checks that bytes are a protobuf message of a given type. Parsing alone would not show that:
 * protobuf's parser accepts most messages of other types too, and its JSON then leaves their fields
 * out. An instance serves one value.
 */
final class ProtobufTypeCheck {
    private final WireReader wire = new WireReader();
    private final TypeRegistry types;

    ProtobufTypeCheck(TypeRegistry types) {
        this.types = types;
    }

    void check(Descriptor type, ByteString bytes, int depth) throws PayloadFormatException {
        List<Field> fields = wire.read(bytes, depth);
        Set<String> taken = new HashSet<>();
        for (Field field : fields) {
            FieldDescriptor known = type.findFieldByNumber(field.number());
            if (known == null) {
                throw new PayloadFormatException(
                        "%s has no field %d, so the type is wrong or the descriptor set is old"
                                .formatted(type.getFullName(), field.number()));
            }
            requireFirst(known, field, taken);
            boolean isPacked =
                    known.isPackable() && field.type() == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            for (Field element :
                    isPacked
                            ? wire.unpack(field, known.getLiteType().getWireType())
                            : List.of(field)) {
                checkField(known, element, depth);
            }
        }
        if (type.getFullName().equals(Any.getDescriptor().getFullName()) && !fields.isEmpty()) {
            checkAny(fields, depth);
        }
    }

    /**
     * Refuses a value that would replace an earlier one. Protobuf allows that, but it mostly means
     * that the writer had another schema.
     */
    private static void requireFirst(FieldDescriptor known, Field field, Set<String> taken)
            throws PayloadFormatException {
        String place =
                known.getRealContainingOneof() == null
                        ? known.getFullName()
                        : known.getRealContainingOneof().getFullName();
        if (known.isMapField()) {
            place +=
                    new WireReader()
                            .read(field.bytes(), 1).stream()
                                    .filter(part -> part.number() == 1)
                                    .map(key ->
                                            "["
                                                    + (key.bytes().isEmpty()
                                                            ? key.bits()
                                                            : '"'
                                                                    + key.bytes().toStringUtf8()
                                                                    + '"')
                                                    + "]")
                                    .findFirst()
                                    .orElse("[0]");
        }
        if ((known.isMapField() || !known.isRepeated()) && !taken.add(place)) {
            throw new PayloadFormatException("it has several values for " + place);
        }
    }

    private static boolean survivesAsJson(String path) {
        FieldMask mask = FieldMask.newBuilder().addPaths(path).build();
        return FieldMaskUtil.fromJsonString(FieldMaskUtil.toJsonString(mask)).equals(mask);
    }

    private void checkField(FieldDescriptor known, Field field, int depth)
            throws PayloadFormatException {
        if (field.type() != known.getLiteType().getWireType() || !isInRange(known, field)) {
            throw new PayloadFormatException(
                    "field %d is no %s, as %s should be"
                            .formatted(
                                    field.number(),
                                    known.getType().name().toLowerCase(Locale.ROOT),
                                    known.getFullName()));
        }
        if (known.getFullName().equals("google.protobuf.FieldMask.paths")
                && !survivesAsJson(field.bytes().toStringUtf8())) {
            throw new PayloadFormatException(
                    "JSON has no form for the path '"
                            + field.bytes().toStringUtf8()
                            + "' of a FieldMask");
        }
        if (known.getType() == FieldDescriptor.Type.MESSAGE) {
            check(known.getMessageType(), field.bytes(), depth + 1);
        }
    }

    /**
     * Returns false if the parser would show another value. Some writers give a negative int32 only
     * 32 bits.
     */
    private static boolean isInRange(FieldDescriptor known, Field field) {
        long bits = field.bits();
        boolean isSmall = bits == (int) bits || bits >>> Integer.SIZE == 0;
        return switch (known.getType()) {
            case BOOL -> bits == 0 || bits == 1;
            case INT32, UINT32, SINT32 -> isSmall;
            case ENUM ->
                    isSmall
                            && (!known.legacyEnumFieldTreatedAsClosed()
                                    || known.getEnumType().findValueByNumber((int) bits) != null);
            case STRING -> field.bytes().isValidUtf8();
            default -> true;
        };
    }

    private void checkAny(List<Field> fields, int depth) throws PayloadFormatException {
        String url = last(fields, Any.TYPE_URL_FIELD_NUMBER).toStringUtf8();
        Descriptor type = types.find(url.substring(url.lastIndexOf('/') + 1));
        if (type == null) {
            throw new PayloadFormatException(
                    "the descriptor set lacks the type '" + url + "' of an Any");
        }
        check(type, last(fields, Any.VALUE_FIELD_NUMBER), depth + 1);
    }

    private static ByteString last(List<Field> fields, int number) {
        return fields.stream()
                .filter(field -> field.number() == number)
                .map(Field::bytes)
                .reduce(ByteString.EMPTY, (earlier, later) -> later);
    }
}
