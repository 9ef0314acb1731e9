// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.read;

import io.taffrail.model.Futures;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Signal that an answer needs a download. The caller repeats its call after {@link #loaded}. */
public final class NotLoadedException extends IOException {
    private static final long serialVersionUID = 1;

    /** Request to the store. Blocks. */
    public interface Download<V> {
        V run() throws IOException;
    }

    private final transient CompletableFuture<?> loaded;
    private final transient Download<?> download;

    public NotLoadedException(CompletableFuture<?> loaded, Download<?> download) {
        super("the download from the object store has not finished");
        this.loaded = loaded;
        this.download = download;
    }

    /** Returns the request, for a caller that wants to know later whether it still fails. */
    public Download<?> download() {
        return download;
    }

    /** Completes when the download has ended, with its failure if it has one. Never fails. */
    public CompletableFuture<Optional<IOException>> loaded() {
        return loaded.handle(
                (value, thrown) -> Optional.ofNullable(thrown).map(NotLoadedException::failureOf));
    }

    private static IOException failureOf(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        return cause instanceof IOException failure
                ? failure
                : new IOException(cause.toString(), cause);
    }

    /** Records no stack trace, because this is no error. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
