// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.protobuf.MessageLite;
import io.taffrail.model.access.Permission;
import io.taffrail.model.cluster.MetadataImage;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Entry of the {@link MethodTable}.
 *
 * @param needs returns the permissions that one request needs
 * @param nodesOnly whether the method belongs to an internal service
 * @param audited whether the method is an administrative change
 * @param bytes rate of a quota in which the method's records count
 */
record MethodAccess(
        BiFunction<MessageLite, MetadataImage, List<Permission>> needs,
        boolean nodesOnly,
        boolean audited,
        Optional<Throttle.Rate> bytes) {}
