// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.grpc.stub.ServerCallStreamObserver;

/**
 * Server side of a stream without a network. It is always ready and ignores everything. Tests
 * override the methods that they observe.
 */
public class StreamStub<T> extends ServerCallStreamObserver<T> {
    @Override
    public void onNext(T response) {}

    @Override
    public void onError(Throwable thrown) {}

    @Override
    public void onCompleted() {}

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public boolean isCancelled() {
        return false;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void disableAutoRequest() {}

    @Override
    public void request(int count) {}
}
