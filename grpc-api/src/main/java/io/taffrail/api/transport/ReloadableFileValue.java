// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Holds a value that is loaded from files, such as a certificate, and loads it again when they
 * change. It compares their content, because Kubernetes replaces files through symbolic links.
 * Thread-safe.
 */
public final class ReloadableFileValue<T> implements Supplier<T> {
    /** Function that reads the files. The message of its exception is for the operator. */
    public interface Loader<T> {
        T load() throws IOException;
    }

    /** Check that throws if a new value must not replace the one in use. */
    public interface Check<T> {
        void check(T inUse, T next) throws IOException;
    }

    private final List<Path> files;
    private final Loader<T> loader;
    private List<String> contents; // guarded by this
    private volatile T value;

    private ReloadableFileValue(List<Path> files, Loader<T> loader) {
        this.files = List.copyOf(files);
        this.loader = loader;
    }

    /** Makes the first value. */
    public static <T> ReloadableFileValue<T> load(List<Path> files, Loader<T> loader)
            throws IOException {
        ReloadableFileValue<T> reloading = new ReloadableFileValue<>(files, loader);
        reloading.refresh();
        return reloading;
    }

    /** Returns the last good value. Does not block. */
    @Override
    public T get() {
        return value;
    }

    /**
     * Makes a new value if a file has changed, and returns whether it did.
     *
     * @throws IOException if the files cannot be used. The value stays, and the next call tries
     *     again
     */
    public boolean refresh() throws IOException {
        return refresh((inUse, next) -> {});
    }

    /** Does the same as {@link #refresh()}, if the new value passes a check. */
    public synchronized boolean refresh(Check<T> check) throws IOException {
        List<String> now = new ArrayList<>();
        for (Path file : files) {
            now.add(SecretFile.text(file));
        }
        if (now.equals(contents)) {
            return false;
        }
        T next = loader.load();
        check.check(value, next);
        value = next;
        contents = now;
        return true;
    }
}
