// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.console.values.MessageType;
import java.io.IOException;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options that name the message types of one topic. */
final class TypeOptions {
    @Mixin private DescriptorsOption descriptors;

    @Option(
            names = "--value-type",
            paramLabel = "TYPE",
            description =
                    "Convert between JSON and values of this protobuf message type, such as shop.v1.Order.")
    private String value;

    @Option(
            names = "--key-type",
            paramLabel = "TYPE",
            description = "Convert between JSON and keys of this protobuf message type.")
    private String key;

    RecordTypes read() throws IOException {
        descriptors.requireIf(key != null || value != null);
        return new RecordTypes(type(key), type(value));
    }

    private Optional<MessageType> type(String name) throws IOException {
        return name == null ? Optional.empty() : Optional.of(descriptors.type(name));
    }
}
