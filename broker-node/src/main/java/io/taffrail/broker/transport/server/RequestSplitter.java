// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import com.google.common.collect.Iterators;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.taffrail.api.MessageParts;
import io.taffrail.broker.transport.connection.ClientMemory;
import io.taffrail.broker.transport.stream.DeferredWakeups;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Splits a message in which a client has merged several requests ({@link MessageParts}), and
 * delivers them one by one. The access control and the handler see each part as a request, and only
 * when the handler has asked for one. Used on the connection's event loop.
 */
final class RequestSplitter<Q> {
    /** Estimated heap of a part without its bytes. */
    static final int PART_BYTES = 96;

    private final ServerCall<RequestParseResult<Q>, ?> call;
    private final ClientMemory.HeldMemory memory;
    private Consumer<RequestParseResult<Q>> receiver = request -> {};
    private Iterator<RequestParseResult<Q>> waiting = Collections.emptyIterator();
    private Loan loan = Loan.NONE; // of the parts that wait
    private Runnable halfClose; // null unless it waits behind parts
    private long wanted; // by the handler
    private boolean requested; // of gRPC
    private boolean delivering;
    private boolean over;

    RequestSplitter(ServerCall<RequestParseResult<Q>, ?> call) {
        this.call = call;
        this.memory = ClientMemory.holding(call.getAttributes());
    }

    /** Returns whether the requests of a method may have parts. */
    static boolean areTakenBy(MethodDescriptor<?, ?> method) {
        return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
                && schema.getMethodDescriptor().getInputType().findFieldByName("parts") != null;
    }

    void deliverTo(Consumer<RequestParseResult<Q>> listener) {
        receiver = listener;
    }

    /** Called when the handler asks for requests. */
    void request(int count) {
        wanted += count;
        deliver();
    }

    void onMessage(RequestParseResult<Q> message) {
        requested = false;
        if (message instanceof RequestParseResult.Merged<Q> merged) {
            waiting = merged.parts();
            loan = merged.loan();
            memory.set(merged.heapBytes());
        } else {
            waiting = Iterators.singletonIterator(message);
        }
        deliver();
    }

    /** Runs {@code event} after the parts that wait. */
    void onHalfClose(Runnable event) {
        halfClose = event;
        deliver();
    }

    /** Drops the parts that wait, because the call has ended. */
    void release() {
        over = true;
        forgetParts();
    }

    private void forgetParts() {
        waiting = Collections.emptyIterator();
        loan.end();
        loan = Loan.NONE;
        memory.set(0);
    }

    private void deliver() {
        if (delivering || over) {
            return; // the handler asks for the next request while it handles one
        }
        delivering = true;
        try {
            DeferredWakeups.together(this::deliverWanted);
        } finally {
            delivering = false;
        }
        if (over || waiting.hasNext()) {
            return;
        }
        forgetParts();
        if (halfClose != null) {
            over = true;
            halfClose.run();
        } else if (wanted > 0 && !requested) {
            requested = true;
            call.request(1); // last, because gRPC may deliver the next message from inside
        }
    }

    private void deliverWanted() {
        while (wanted > 0 && waiting.hasNext()) {
            wanted--;
            receiver.accept(waiting.next());
        }
    }
}
