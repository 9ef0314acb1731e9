// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.convert;

import io.taffrail.api.v1.Writer;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Translates ids and errors between Kafka's transactional producers and the cluster's transaction
 * writers that stand for them (K1). Kafka's producer id is the writer's id without the sign bit.
 */
public final class KafkaTransactionTranslator {
    private KafkaTransactionTranslator() {}

    public static long toKafka(long writerId) {
        return writerId & Long.MAX_VALUE;
    }

    public static long fromKafka(long producerId) {
        return producerId | Long.MIN_VALUE;
    }

    public static Writer of(String transactionalId, long producerId) {
        return Writer.newBuilder()
                .setGroupId(transactionalId)
                .setProducerId(fromKafka(producerId))
                .build();
    }

    /**
     * Returns the error of a request about a transaction. An unknown outcome is one that clients
     * retry: librdkafka takes REQUEST_TIMED_OUT for a failed commit.
     *
     * @param knowsFenced whether the version of the request has PRODUCER_FENCED
     */
    public static Errors errorOf(LogFailure failure, ApiKeys api, boolean knowsFenced) {
        Errors fenced = knowsFenced ? Errors.PRODUCER_FENCED : Errors.INVALID_PRODUCER_EPOCH;
        return switch (failure.error()) {
            case PRODUCER_FENCED -> fenced;
            case TRANSACTION_ABORTED ->
                    "IDLE".equals(failure.metadata().get("cause"))
                            ? Errors.INVALID_PRODUCER_ID_MAPPING
                            : isAbortedAlone(failure) ? ofAbortedWriter(api) : fenced;
            case UNKNOWN_PRODUCER -> Errors.INVALID_PRODUCER_ID_MAPPING;
            case ACCESS_DENIED -> denial(failure.metadata().getOrDefault("permission", ""));
            case BAD_CREDENTIALS -> Errors.COORDINATOR_NOT_AVAILABLE;
            case TRANSACTION_TOO_LARGE -> Errors.POLICY_VIOLATION;
            case UNKNOWN_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case INVALID_ARGUMENT ->
                    switch (failure.field().orElse("")) {
                        case "timeout_ms" -> Errors.INVALID_TRANSACTION_TIMEOUT;
                        case "writer.producer_id", "replaces" -> Errors.INVALID_PRODUCER_ID_MAPPING;
                        case "group_ids" -> Errors.INVALID_GROUP_ID;
                        default -> Errors.INVALID_REQUEST;
                    };
            default ->
                    GatewayCallFailures.passes(failure)
                            ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                            : Errors.UNKNOWN_SERVER_ERROR;
        };
    }

    /** Returns whether a writer was closed although no other has replaced it. */
    public static boolean isAbortedAlone(LogFailure failure) {
        return failure.error() == LogError.TRANSACTION_ABORTED
                && !"REPLACED".equals(failure.metadata().get("cause"));
    }

    /**
     * Returns the error for a writer that a timeout, an operator or a restore has closed (K15).
     * Where possible it does not say "fenced", because Spring then leaves its input to a successor.
     */
    private static Errors ofAbortedWriter(ApiKeys api) {
        return switch (api) {
            // Clients abort, and ask for a new id.
            case ADD_PARTITIONS_TO_TXN -> Errors.UNKNOWN_PRODUCER_ID;
            // Here that error would end a thread of Kafka Streams.
            case ADD_OFFSETS_TO_TXN -> Errors.INVALID_PRODUCER_ID_MAPPING;
            // At that one, Flink would never get past the checkpoint.
            default -> Errors.INVALID_PRODUCER_EPOCH;
        };
    }

    private static Errors denial(String permission) {
        if (permission.startsWith("read group:")) {
            return Errors.GROUP_AUTHORIZATION_FAILED;
        }
        return KafkaErrors.isOnTopic(permission)
                ? Errors.TOPIC_AUTHORIZATION_FAILED
                : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
}
