// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import com.google.protobuf.ByteString;

/** State of a member at one moment, with its metadata for the group's protocol. */
public record ClassicMemberView(
        KafkaMemberIdentity identity,
        ClassicJoinRequest terms,
        ByteString metadata,
        ByteString assignment) {}
