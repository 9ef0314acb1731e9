// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.Optional;

/**
 * Identifies the sender of a request about a Kafka consumer group.
 *
 * @param memberId id that the coordinator has given, or an empty text
 * @param instanceId name of a static member (KIP-345)
 * @param principal authenticated name, or an empty text. Only the principal that joined may act as
 *     a member
 */
public record KafkaMemberIdentity(String memberId, Optional<String> instanceId, String principal) {}
