// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Readable;

/**
 * Describes one Kafka request type that the gateway advertises: the versions that are tested, its
 * parser and its handler. Versions that name topics only by their ids are left out.
 */
public record SupportedKafkaApi<Q extends ApiMessage>(
        ApiKeys key,
        int lastVersion,
        BiFunction<Readable, Short, Q> reader,
        BiFunction<Q, KafkaCall, CompletableFuture<? extends ApiMessage>> handler) {

    boolean supports(short version) {
        return version >= key.oldestVersion() && version <= lastVersion;
    }

    /** Request, with the step that carries it out. */
    record Parsed(
            ApiMessage request,
            Function<KafkaCall, CompletableFuture<? extends ApiMessage>> work) {}

    Parsed read(Readable bytes, short version) {
        Q request = reader.apply(bytes, version);
        return new Parsed(request, call -> handler.apply(request, call));
    }
}
