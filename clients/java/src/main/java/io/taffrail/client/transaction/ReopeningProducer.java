// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.transaction;

import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.TransactionSettings;
import io.taffrail.client.TransactionalProducer;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Waits;
import io.taffrail.client.group.TransactionInput;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Transactional producer that opens a new writer after each abort. */
public final class ReopeningProducer implements TransactionalProducer {
    private final Connection connection;
    private final String groupId;
    private final Optional<TransactionInput> input;
    private final TransactionSettings settings;
    private final Runnable onClose;
    private WriterSession session; // null until it is needed

    /**
     * Why the session could not be opened. Lasts until an abort, because a record may be missing.
     */
    private Optional<TaffrailException> failure = Optional.empty();

    private long lastWriterId;
    private boolean closed;

    /**
     * @param input consumer whose records the transactions commit
     */
    public ReopeningProducer(
            Connection connection,
            String groupId,
            Optional<TransactionInput> input,
            TransactionSettings settings,
            Runnable onClose) {
        this.connection = connection;
        this.groupId = groupId;
        this.input = input;
        this.settings = settings;
        this.onClose = onClose;
    }

    @Override
    public synchronized void send(ProducerRecord record) {
        requireOpen();
        session().send(record);
    }

    @Override
    public void commit() {
        Waits.await(commitAsync());
    }

    @Override
    public synchronized CompletableFuture<Void> commitAsync() {
        requireOpen();
        if (session == null
                && failure.isEmpty()
                && input.filter(TransactionInput::hasPolled).isEmpty()) {
            return CompletableFuture.completedFuture(null); // the member may have no id yet
        }
        WriterSession open = session(); // first, so that a failure loses no position
        List<TransactionInput.Span> polled = input.map(TransactionInput::take).orElse(List.of());
        return open.commit(
                polled.stream().map(TransactionInput.Span::toProto).toList(),
                () -> input.ifPresent(consumer -> consumer.committed(polled)));
    }

    private WriterSession session() {
        if (failure.isPresent()) {
            throw failure.get();
        }
        if (session == null) {
            OpenWriterRequest request =
                    OpenWriterRequest.newBuilder()
                            .setGroupId(groupId)
                            .setName(settings.name())
                            .setReplaces(lastWriterId)
                            .setMemberId(input.flatMap(TransactionInput::memberId).orElse(""))
                            .setTimeoutMs((int) settings.timeout().toMillis())
                            .build();
            WriterCalls writer = open(request);
            lastWriterId = writer.id();
            session = new WriterSession(writer, connection, settings.sending());
        }
        return session;
    }

    private WriterCalls open(OpenWriterRequest request) {
        try {
            return WriterCalls.open(connection, request);
        } catch (TaffrailException e) {
            failure = Optional.of(e);
            throw e;
        }
    }

    @Override
    public synchronized void abort() {
        requireOpen();
        endSession();
        input.ifPresent(TransactionInput::rewind);
    }

    private void endSession() {
        failure = Optional.empty();
        if (session != null) {
            session.close();
            session = null;
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the producer is closed");
        }
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            endSession();
            input.ifPresent(TransactionInput::detach);
            onClose.run();
        }
    }
}
