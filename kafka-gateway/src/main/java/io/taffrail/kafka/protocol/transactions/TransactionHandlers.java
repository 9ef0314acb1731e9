// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.transactions;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.util.concurrent.RateLimiter;
import io.taffrail.api.v1.AddToTransactionRequest;
import io.taffrail.api.v1.EndTransactionRequest;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.OpenWriterResponse;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.Writer;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.protocol.convert.KafkaTransactionTranslator;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.PlainText;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the requests that a transactional Kafka producer sends to its transaction coordinator, by
 * calling the cluster's TransactionService. Any gateway can act as that coordinator.
 */
public final class TransactionHandlers {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionHandlers.class);
    private static final RateLimiter LOG_LINES = RateLimiter.create(1);
    private static final short FIRST_VERSION_WITH_FENCED = 2;
    private static final short FIRST_INIT_WITH_FENCED = 4;

    private TransactionHandlers() {}

    /** Logs what clients cannot show, because these responses have no message. */
    static Errors errorOf(Throwable thrown, String transactionalId, ApiKeys api, KafkaCall call) {
        LogFailure failure = GatewayCallFailures.of(thrown);
        if (failure.error() == LogError.WRONG_TRANSACTION) {
            return Errors.CONCURRENT_TRANSACTIONS;
        }
        if (!GatewayCallFailures.passes(failure) || failure.error() == LogError.OVERLOADED) {
            if (LOG_LINES.tryAcquire()) {
                LOG.warn(
                        "a request for the transactional id {} is refused: {}",
                        PlainText.line(transactionalId),
                        PlainText.line(failure.message()));
            }
        }
        boolean knowsFenced =
                api != ApiKeys.TXN_OFFSET_COMMIT
                        && call.version()
                                >= (api == ApiKeys.INIT_PRODUCER_ID
                                        ? FIRST_INIT_WITH_FENCED
                                        : FIRST_VERSION_WITH_FENCED);
        return KafkaTransactionTranslator.errorOf(failure, api, knowsFenced);
    }

    /**
     * Opens a writer. A repetition gets the same one, and so fences neither its sender nor a later
     * producer.
     */
    static CompletableFuture<InitProducerIdResponseData> init(
            InitProducerIdRequestData request, KafkaCall call) {
        InitProducerIdResponseData response = new InitProducerIdResponseData();
        boolean hasId = request.producerId() >= 0;
        if (request.transactionalId().isEmpty() || hasId != (request.producerEpoch() >= 0)) {
            return completedFuture(
                    response.setProducerEpoch((short) -1)
                            .setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        if (request.transactionTimeoutMs() <= 0) {
            return completedFuture(
                    response.setProducerEpoch((short) -1)
                            .setErrorCode(Errors.INVALID_TRANSACTION_TIMEOUT.code()));
        }
        long former = hasId ? KafkaTransactionTranslator.fromKafka(request.producerId()) : 0;
        OpenWriterRequest open =
                OpenWriterRequest.newBuilder()
                        .setStaged(true)
                        .setGroupId(request.transactionalId())
                        .setName(request.transactionalId())
                        .setTimeoutMs(request.transactionTimeoutMs())
                        .setReplaces(former)
                        .setInstanceId(
                                hasId
                                        ? former
                                        : ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE))
                        .build();
        return (hasId ? open(open, call) : takeName(open, call))
                .handle((opened, thrown) ->
                        thrown == null
                                ? response.setProducerId(
                                                KafkaTransactionTranslator.toKafka(
                                                        opened.getWriter().getProducerId()))
                                        .setProducerEpoch((short) (opened.getNameWasHeld() ? 1 : 0))
                                : response.setProducerEpoch((short) -1)
                                        .setErrorCode(
                                                errorOf(
                                                                thrown,
                                                                request.transactionalId(),
                                                                ApiKeys.INIT_PRODUCER_ID,
                                                                call)
                                                        .code()));
    }

    private static CompletableFuture<OpenWriterResponse> open(
            OpenWriterRequest request, KafkaCall call) {
        return call.caller().callPatiently(TransactionServiceGrpc.getOpenWriterMethod(), request);
    }

    /**
     * Fences only a writer that had the name while the client was still waiting (K13). After a
     * pause of this process, the client may have given up, and opened its writer elsewhere.
     */
    private static CompletableFuture<OpenWriterResponse> takeName(
            OpenWriterRequest request, KafkaCall call) {
        return open(request.toBuilder().setHolder(0).build(), call)
                .exceptionallyCompose(thrown -> {
                    LogFailure failure = GatewayCallFailures.of(thrown);
                    if (failure.error() != LogError.WRONG_TRANSACTION) {
                        return CompletableFuture.failedFuture(thrown);
                    }
                    long holder = Long.parseLong(failure.metadata().get("expected"));
                    return call.isStillAwaited()
                            .thenCompose(waits ->
                                    waits
                                            ? open(
                                                    request.toBuilder().setHolder(holder).build(),
                                                    call)
                                            : CompletableFuture.failedFuture(thrown));
                });
    }

    private static CompletableFuture<Errors> add(
            AddToTransactionRequest.Builder request, KafkaCall call) {
        Writer writer = request.getWriter();
        return call.caller()
                .callPatiently(TransactionServiceGrpc.getAddToTransactionMethod(), request.build())
                .thenAccept(added ->
                        call.session
                                .transactionNumbers()
                                .put(writer.getProducerId(), added.getNumber()))
                .handle((done, thrown) ->
                        thrown == null
                                ? Errors.NONE
                                : request.getGroupIdsCount() == 0
                                                && staysWithAborted(writer, thrown, call)
                                        ? fenced(call)
                                        : errorOf(
                                                thrown,
                                                writer.getGroupId(),
                                                request.getGroupIdsCount() > 0
                                                        ? ApiKeys.ADD_OFFSETS_TO_TXN
                                                        : ApiKeys.ADD_PARTITIONS_TO_TXN,
                                                call));
    }

    /**
     * Returns whether a client adds partitions to a closed writer again, although it was told to
     * get a new one. kafka-python would abort and try again for ever (K15).
     */
    private static boolean staysWithAborted(Writer writer, Throwable thrown, KafkaCall call) {
        if (!KafkaTransactionTranslator.isAbortedAlone(GatewayCallFailures.of(thrown))) {
            return false;
        }
        long told = call.session.abortedWriterId;
        call.session.abortedWriterId = writer.getProducerId();
        return told == writer.getProducerId();
    }

    private static Errors fenced(KafkaCall call) {
        return call.version() >= FIRST_VERSION_WITH_FENCED
                ? Errors.PRODUCER_FENCED
                : Errors.INVALID_PRODUCER_EPOCH;
    }

    public static CompletableFuture<AddOffsetsToTxnResponseData> addOffsets(
            AddOffsetsToTxnRequestData request, KafkaCall call) {
        return add(
                        AddToTransactionRequest.newBuilder()
                                .setWriter(
                                        KafkaTransactionTranslator.of(
                                                request.transactionalId(), request.producerId()))
                                .addGroupIds(request.groupId()),
                        call)
                .thenApply(error -> new AddOffsetsToTxnResponseData().setErrorCode(error.code()));
    }

    public static CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
            AddPartitionsToTxnRequestData request, KafkaCall call) {
        AddToTransactionRequest.Builder addition =
                AddToTransactionRequest.newBuilder()
                        .setWriter(
                                KafkaTransactionTranslator.of(
                                        request.v3AndBelowTransactionalId(),
                                        request.v3AndBelowProducerId()));
        request.v3AndBelowTopics()
                .forEach(topic ->
                        topic.partitions()
                                .forEach(number ->
                                        addition.addPartitionsBuilder()
                                                .setTopic(topic.name())
                                                .setPartition(number)));
        boolean isValid =
                addition.getPartitionsList().stream()
                        .allMatch(
                                each -> each.getPartition() >= 0 && Topic.isValid(each.getTopic()));
        return (isValid ? add(addition, call) : completedFuture(Errors.UNKNOWN_TOPIC_OR_PARTITION))
                .thenCompose(error ->
                        error == Errors.UNKNOWN_TOPIC_OR_PARTITION
                                ? blame(request, call)
                                : completedFuture(response(request, (topic, number) -> error)));
    }

    /** Names the partitions that do not exist. Clients then keep the records for the others. */
    private static CompletableFuture<AddPartitionsToTxnResponseData> blame(
            AddPartitionsToTxnRequestData request, KafkaCall call) {
        return GatewayTopicQueries.leaders(
                        call.caller(),
                        request.v3AndBelowTopics().stream()
                                .map(topic -> topic.name())
                                .filter(Topic::isValid)
                                .distinct()
                                .toList())
                .handle((state, thrown) -> {
                    Map<String, Integer> counts = new HashMap<>();
                    Optional.ofNullable(state)
                            .ifPresent(known ->
                                    known.getTopicsList()
                                            .forEach(topic ->
                                                    counts.put(
                                                            topic.getTopic(),
                                                            topic.getPartitionsCount())));
                    BiPredicate<String, Integer> exists =
                            (topic, number) ->
                                    number >= 0 && number < counts.getOrDefault(topic, 0);
                    boolean allExist =
                            request.v3AndBelowTopics().stream()
                                    .allMatch(topic ->
                                            topic.partitions().stream()
                                                    .allMatch(number ->
                                                            exists.test(topic.name(), number)));
                    return response(
                            request,
                            (topic, number) ->
                                    exists.test(topic, number) && !allExist
                                            ? Errors.OPERATION_NOT_ATTEMPTED
                                            : Errors.UNKNOWN_TOPIC_OR_PARTITION);
                });
    }

    private static AddPartitionsToTxnResponseData response(
            AddPartitionsToTxnRequestData request, BiFunction<String, Integer, Errors> errors) {
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        for (var topic : request.v3AndBelowTopics()) {
            var results =
                    new AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult()
                            .setName(topic.name());
            topic.partitions().stream()
                    .distinct()
                    .forEach(number ->
                            results.resultsByPartition()
                                    .add(
                                            new AddPartitionsToTxnResponseData
                                                            .AddPartitionsToTxnPartitionResult()
                                                    .setPartitionIndex(number)
                                                    .setPartitionErrorCode(
                                                            errors.apply(topic.name(), number)
                                                                    .code())));
            response.resultsByTopicV3AndBelow().add(results);
        }
        return response;
    }

    /**
     * Ends the transaction whose number this connection has learnt (K2). It never repeats the call
     * with another number, because the client may have given up long ago, and begun the next
     * transaction elsewhere. A client that still waits repeats its request.
     */
    public static CompletableFuture<EndTxnResponseData> end(
            EndTxnRequestData request, KafkaCall call) {
        Writer writer =
                KafkaTransactionTranslator.of(request.transactionalId(), request.producerId());
        Map<Long, Integer> numbers = call.session.transactionNumbers();
        EndTransactionRequest.Builder end =
                EndTransactionRequest.newBuilder().setWriter(writer).setCommit(request.committed());
        Optional.ofNullable(numbers.get(writer.getProducerId())).ifPresent(end::setNumber);
        return call.caller()
                .callPatiently(TransactionServiceGrpc.getEndTransactionMethod(), end.build())
                .handle((ended, thrown) -> {
                    if (thrown == null) {
                        return ended.getCommitted() == request.committed()
                                ? Errors.NONE
                                : Errors.INVALID_TXN_STATE;
                    }
                    LogFailure failure = GatewayCallFailures.of(thrown);
                    if (failure.error() == LogError.WRONG_TRANSACTION) {
                        numbers.put(
                                writer.getProducerId(),
                                Integer.valueOf(failure.metadata().get("expected")));
                        return Errors.CONCURRENT_TRANSACTIONS;
                    }
                    Errors error =
                            errorOf(thrown, request.transactionalId(), ApiKeys.END_TXN, call);
                    // Spring has just added its offsets, and would skip their input at
                    // "fenced".
                    // Flink gives up a commit only at "fenced", on a new connection (K15).
                    if (request.committed()
                            && end.hasNumber()
                            && KafkaTransactionTranslator.isAbortedAlone(failure)) {
                        return Errors.INVALID_PRODUCER_ID_MAPPING;
                    }
                    // Flink logs this one and goes on, so an old savepoint still starts.
                    return failure.error() == LogError.UNKNOWN_PRODUCER
                            ? Errors.UNKNOWN_PRODUCER_ID
                            : error;
                })
                .thenApply(error -> new EndTxnResponseData().setErrorCode(error.code()));
    }
}
