// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.taffrail.api.SplitRequest;
import java.io.InputStream;

/**
 * Carries an already received Produce request ({@link SplitRequest}) to its marshaller, which gRPC
 * only lets take an {@code InputStream}. It has no bytes to read: the marshaller takes the request
 * and the loan of the buffer with its records.
 */
public final class SplitRequestStream extends InputStream {
    private final SplitRequest request;
    private final ReceiveBuffers.Loan loan;

    public SplitRequestStream(SplitRequest request, ReceiveBuffers.Loan loan) {
        this.request = request;
        this.loan = loan;
    }

    public SplitRequest request() {
        return request;
    }

    public ReceiveBuffers.Loan loan() {
        return loan;
    }

    @Override
    public int read() {
        return read(new byte[1], 0, 1);
    }

    @Override
    public int read(byte[] into, int offset, int length) {
        throw new UnsupportedOperationException("the records are not part of the stream");
    }
}
