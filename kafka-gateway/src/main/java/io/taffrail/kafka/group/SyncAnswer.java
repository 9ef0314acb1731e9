// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import com.google.protobuf.ByteString;

/** Answer to a member that asks for its assignment. */
public record SyncAnswer(
        KafkaGroupError verdict, String protocolType, String protocol, ByteString assignment) {

    public static SyncAnswer refusal(KafkaGroupError verdict) {
        return new SyncAnswer(verdict, "", "", ByteString.EMPTY);
    }
}
