// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.channel.Channel;
import io.taffrail.api.transport.TlsIdentity;
import io.taffrail.model.HostPort;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Settings of a gateway in the process of a node, which has checked them.
 *
 * @param api address of that node
 * @param localApi returns a channel to that node without a socket, for the records of one client
 * @param certificate returns the certificate that the node shows; empty if clients need no identity
 * @param heapBytes part of the heap that the gateway divides
 * @param hasJoined returns whether the broker has taken up its partitions since its start
 */
public record NodeSettings(
        int brokerId,
        HostPort api,
        Function<Channel, io.grpc.Channel> localApi,
        HostPort listen,
        HostPort advertised,
        boolean createsTopics,
        Optional<Supplier<TlsIdentity>> certificate,
        long heapBytes,
        BooleanSupplier hasJoined) {}
