// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the long-running streams of one connection when they must end. Each then ends itself after
 * a complete response. The failure is RECONNECT if the connection is old, and SHUTTING_DOWN if the
 * server stops. Thread-safe.
 */
public final class StreamLifetime {
    /** Key of a connection's lifetime in the attributes of its calls. */
    static final Attributes.Key<StreamLifetime> KEY =
            Attributes.Key.create("io.taffrail.broker.stream-lifetime");

    private static final Logger LOG = LoggerFactory.getLogger(StreamLifetime.class);

    private final Set<Registration> registrations = new LinkedHashSet<>();
    private Optional<LogFailure> over = Optional.empty();
    private Optional<LogFailure> stopping = Optional.empty();

    StreamLifetime() {}

    /**
     * Returns the lifetime of the streams on this call's connection. It never ends if no server has
     * set one.
     */
    public static StreamLifetime of(ServerCall<?, ?> call) {
        StreamLifetime lifetime = call.getAttributes().get(KEY);
        return lifetime == null ? new StreamLifetime() : lifetime;
    }

    /**
     * Calls {@code listener} once when the lifetime is over. If it is over already, calls it at
     * once on this thread. The listener must not block. A stream closes its subscription when it
     * ends.
     */
    public ListenerRegistration whenOver(Consumer<LogFailure> listener) {
        return subscribe(new Registration(listener, false));
    }

    /**
     * Does the same as {@link #whenOver}, but only when the server stops. It is for streams that
     * continue on an old connection.
     */
    public ListenerRegistration whenStopping(Consumer<LogFailure> listener) {
        return subscribe(new Registration(listener, true));
    }

    private ListenerRegistration subscribe(Registration registration) {
        add(registration).ifPresent(registration.listener);
        return registration;
    }

    private synchronized Optional<LogFailure> add(Registration registration) {
        Optional<LogFailure> already = registration.outlivesAge ? stopping : over;
        if (already.isEmpty()) {
            registrations.add(registration);
        }
        return already;
    }

    private synchronized void remove(Registration registration) {
        registrations.remove(registration);
    }

    /** Ends the streams with the reason {@code why}. No listener is called twice. */
    void end(LogFailure why) {
        for (Registration registration : takeAll(why)) {
            registration.call(why);
        }
    }

    private synchronized List<Registration> takeAll(LogFailure why) {
        over = over.or(() -> Optional.of(why));
        if (why.error() == LogError.SHUTTING_DOWN) {
            stopping = Optional.of(why);
        }
        boolean all = stopping.isPresent();
        List<Registration> due =
                registrations.stream().filter(each -> all || !each.outlivesAge).toList();
        due.forEach(registrations::remove);
        return due;
    }

    /**
     * Subscription of a listener. Compared by identity, because the same listener may be subscribed
     * twice.
     */
    private final class Registration implements ListenerRegistration {
        private final Consumer<LogFailure> listener;
        private final boolean outlivesAge;

        Registration(Consumer<LogFailure> listener, boolean outlivesAge) {
            this.outlivesAge = outlivesAge;
            this.listener = Objects.requireNonNull(listener, "listener");
        }

        /**
         * Calls the listener. Throws nothing, because a bug in one stream must not keep the others
         * open.
         */
        void call(LogFailure why) {
            try {
                listener.accept(why);
            } catch (Throwable thrown) { // errors too, such as "out of direct memory"
                LOG.error("a stream failed when it had to end with {}", why.error(), thrown);
            }
        }

        @Override
        public void close() {
            remove(this);
        }
    }
}
