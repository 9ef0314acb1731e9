// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.rpc.ErrorDetailsProto;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import java.util.List;

/**
 * Schema that lets the reflection services describe the details of errors. Without it {@code
 * grpcurl} prints {@code google.rpc.ErrorInfo} as bytes.
 *
 * <p>gRPC's reflection knows the files of the registered services and what these files import. No
 * service imports {@code google/rpc/error_details.proto}, because the details travel in a {@code
 * google.protobuf.Any}. So one service gets a schema file that imports both its own file and that
 * one.
 */
final class ReflectedErrorDetails {
    private static final String FILE_NAME = "taffrail/reflection.proto";

    private ReflectedErrorDetails() {}

    /** Returns the same service with a schema that includes the error details. */
    static ServerServiceDefinition besideSchemaOf(ServerServiceDefinition service) {
        ServiceDescriptor own = service.getServiceDescriptor();
        FileDescriptor schema =
                ((ProtoFileDescriptorSupplier) own.getSchemaDescriptor()).getFileDescriptor();
        FileDescriptor both = importing(List.of(schema, ErrorDetailsProto.getDescriptor()));
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(own.getName())
                        .setSchemaDescriptor((ProtoFileDescriptorSupplier) () -> both);
        own.getMethods().forEach(descriptor::addMethod);
        ServerServiceDefinition.Builder built = ServerServiceDefinition.builder(descriptor.build());
        service.getMethods().forEach(built::addMethod);
        return built.build();
    }

    private static FileDescriptor importing(List<FileDescriptor> files) {
        FileDescriptorProto.Builder file = FileDescriptorProto.newBuilder().setName(FILE_NAME);
        files.forEach(each -> file.addDependency(each.getName()));
        try {
            return FileDescriptor.buildFrom(file.build(), files.toArray(new FileDescriptor[0]));
        } catch (DescriptorValidationException e) {
            throw new IllegalStateException(
                    e); // impossible, because the file contains only imports
        }
    }
}
