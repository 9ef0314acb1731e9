// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.values;

import com.google.protobuf.AnyProto;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.WrappersProto;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Reads a protobuf descriptor set, which is a file that {@code buf build} or {@code protoc -o} has
 * written, and finds its message types by name. Thread-safe once it is read.
 */
public final class DescriptorSet {
    private static final int MAX_BYTES = 64 << 20;
    private static final String ADVICE =
            "Write it with 'buf build -o FILE.binpb' or 'protoc --include_imports -o FILE'";

    /** Imports that protoc leaves out by default, and that an Any may hold. */
    private static final List<FileDescriptor> WELL_KNOWN =
            List.of(
                    AnyProto.getDescriptor(),
                    DescriptorProtos.getDescriptor(),
                    DurationProto.getDescriptor(),
                    EmptyProto.getDescriptor(),
                    FieldMaskProto.getDescriptor(),
                    StructProto.getDescriptor(),
                    TimestampProto.getDescriptor(),
                    WrappersProto.getDescriptor());

    private final Path source;
    private final Map<String, FileDescriptorProto> unbuilt = new HashMap<>();
    private final Map<String, FileDescriptor> files = new HashMap<>();
    private final Map<String, Descriptor> types = new TreeMap<>();

    private DescriptorSet(Path source) {
        this.source = source;
    }

    /**
     * Reads a file.
     *
     * @throws IllegalArgumentException with a message for the user if it is no complete descriptor
     *     set
     */
    public static DescriptorSet read(Path file) throws IOException {
        DescriptorSet set = new DescriptorSet(file);
        for (FileDescriptorProto each : set.parse()) {
            if (!each.equals(set.unbuilt.computeIfAbsent(each.getName(), name -> each))) {
                throw set.wrong("has two versions of " + each.getName());
            }
        }
        WELL_KNOWN.forEach(known -> set.unbuilt.putIfAbsent(known.getName(), known.toProto()));
        List.copyOf(set.unbuilt.keySet()).forEach(set::build);
        return set;
    }

    private List<FileDescriptorProto> parse() throws IOException {
        if (Files.isDirectory(source)) {
            throw wrong("is a directory");
        }
        try (InputStream in = Files.newInputStream(source)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw wrong("is larger than 64 MiB");
            }
            List<FileDescriptorProto> found = FileDescriptorSet.parseFrom(bytes).getFileList();
            if (found.isEmpty()) {
                throw wrong("is no descriptor set");
            }
            return found;
        } catch (InvalidProtocolBufferException e) {
            throw wrong("is no descriptor set");
        }
    }

    private FileDescriptor build(String name) {
        if (files.containsKey(name)) {
            return files.get(name);
        }
        FileDescriptorProto proto = unbuilt.remove(name); // which also ends a cycle
        if (proto == null) {
            throw wrong("lacks the import " + name);
        }
        try {
            FileDescriptor file =
                    FileDescriptor.buildFrom(
                            proto,
                            proto.getDependencyList().stream()
                                    .map(this::build)
                                    .toArray(FileDescriptor[]::new));
            files.put(name, file);
            file.getMessageTypes().forEach(this::add);
            return file;
        } catch (DescriptorValidationException e) {
            throw wrong("is not valid: " + e.getMessage());
        }
    }

    private void add(Descriptor type) {
        if (types.put(type.getFullName(), type) != null) {
            throw wrong("defines " + type.getFullName() + " twice");
        }
        type.getNestedTypes().forEach(this::add);
    }

    private IllegalArgumentException wrong(String what) {
        return new IllegalArgumentException(source + " " + what + ". " + ADVICE);
    }

    /**
     * Returns a type by its name with the package.
     *
     * @throws IllegalArgumentException with similar names if there is none
     */
    public MessageType type(String name) {
        Descriptor type = types.get(name.replaceFirst("^\\.", ""));
        if (type != null) {
            return new MessageType(type, TypeRegistry.newBuilder().add(types.values()).build());
        }
        String simple = name.substring(name.lastIndexOf('.') + 1);
        String others =
                types.values().stream()
                        .filter(each ->
                                !each.getFullName().startsWith("google.protobuf.")
                                        && !each.getOptions().getMapEntry())
                        .sorted(
                                Comparator.comparing(
                                        each -> !each.getName().equalsIgnoreCase(simple)))
                        .limit(5)
                        .map(Descriptor::getFullName)
                        .collect(Collectors.joining(", "));
        throw new IllegalArgumentException(
                "%s has no message type '%s', but for example %s".formatted(source, name, others));
    }
}
