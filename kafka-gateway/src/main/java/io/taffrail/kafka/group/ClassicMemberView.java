// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import com.google.protobuf.ByteString;

/**
 * Holds a snapshot of one member of a {@link ClassicGroup}, with its assignment and its metadata
 * for the protocol that the group has chosen.
 */
public record ClassicMemberView(
        KafkaMemberIdentity identity,
        ClassicJoinRequest terms,
        ByteString metadata,
        ByteString assignment) {}
