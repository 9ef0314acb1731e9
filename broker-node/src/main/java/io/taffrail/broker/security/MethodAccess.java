// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.taffrail.model.access.Permission;
import io.taffrail.model.cluster.MetadataImage;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Says for one RPC who may call it, what the audit log records of it, and which quota its bytes
 * count against. It is an entry of the {@link MethodTable}.
 *
 * @param needs returns the permissions that one request needs
 * @param nodesOnly whether the method belongs to an internal service
 * @param change returns the part of a request that is an administrative change; empty if the method
 *     makes none
 * @param bytes rate of a quota in which the method's records count
 */
record MethodAccess(
        BiFunction<MessageLite, MetadataImage, List<Permission>> needs,
        boolean nodesOnly,
        Optional<Function<MessageLite, Optional<Message>>> change,
        Optional<PrincipalThrottle.Rate> bytes) {}
