// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.model.BudgetWarning;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, finds and expires the sessions of the web console. There is either one for all visitors,
 * or one for each sign-in. Thread-safe.
 */
public final class ConsoleSessions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ConsoleSessions.class);
    private static final int MOST = 32;
    private static final int MOST_OF_A_USER = 4;

    private static final Duration IDLE = Duration.ofMinutes(30);
    private static final Duration LIFETIME = Duration.ofHours(12);

    /** Short, so that a page continues through another broker if one hangs. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

    private final ClientSettings settings;
    private final Optional<ConsoleSession> shared;
    private final Map<String, ConsoleSession> byId = new ConcurrentHashMap<>();
    private final SignInLimit signIns = new SignInLimit();
    private final SecureRandom random = new SecureRandom();
    private final BudgetWarning warning =
            new BudgetWarning("console_sessions", "let users sign out, or start another console");

    private ConsoleSessions(ClientSettings given, boolean share) {
        settings = given.withClientId("taffrail-console").withRequestTimeout(REQUEST_TIMEOUT);
        shared =
                share
                        ? Optional.of(new ConsoleSession(TaffrailClient.connect(settings), ""))
                        : Optional.empty();
    }

    /** Returns sessions in which all visitors have the identity of the settings. */
    public static ConsoleSessions shared(ClientSettings settings) {
        return new ConsoleSessions(settings, true);
    }

    /** Returns sessions that take only the brokers and their CAs from the settings. */
    public static ConsoleSessions withTokens(ClientSettings settings) {
        Credentials trust =
                settings.credentials()
                        .tlsCa()
                        .map(Credentials.NONE::withCa)
                        .orElse(Credentials.NONE);
        return new ConsoleSessions(settings.withCredentials(trust), false);
    }

    public boolean needSignIn() {
        return shared.isEmpty();
    }

    /** Returns the session of a browser, which counts as used then. */
    public Optional<ConsoleSession> find(String id) {
        Optional<ConsoleSession> found = shared.or(() -> Optional.ofNullable(byId.get(id)));
        found.ifPresent(ConsoleSession::touch);
        return found;
    }

    /**
     * Lets a broker check a token, and returns the id of a new session.
     *
     * @throws TaffrailException if the broker refuses it, or does not answer
     */
    public String signIn(String token, InetAddress visitor) {
        Credentials credentials = settings.credentials().withToken(token);
        signIns.begin(visitor);
        TaffrailClient client = null;
        try {
            client = TaffrailClient.connect(settings.withCredentials(credentials));
            String id =
                    add(
                            new ConsoleSession(
                                    client,
                                    TaffrailClient.await(client.admin().describeCaller())
                                            .principal()));
            client = null;
            return id;
        } finally {
            signIns.end(visitor, client == null);
            if (client != null) {
                client.close();
            }
        }
    }

    private synchronized String add(ConsoleSession session) {
        byId.entrySet().stream()
                .filter(each -> each.getValue().user().equals(session.user()))
                .map(each -> Map.entry(each.getKey(), each.getValue().idleTime()))
                .sorted(Map.Entry.comparingByValue())
                .skip(MOST_OF_A_USER - 1)
                .toList()
                .forEach(each -> end(each.getKey()));
        if (byId.size() >= MOST) {
            throw new ConsoleRequestException(
                    429,
                    "This console has its limit of "
                            + MOST
                            + " sessions. Idle ones end after 30 minutes.");
        }
        byte[] secret = new byte[32];
        random.nextBytes(secret);
        String id = HexFormat.of().formatHex(secret);
        byId.put(id, session);
        warning.take((double) byId.size() / MOST, System.nanoTime()).ifPresent(LOG::warn);
        return id;
    }

    /** Ends a session with its searches and tails. Has no effect on the shared one. */
    public void end(String id) {
        Optional.ofNullable(byId.remove(id)).ifPresent(session -> session.client().close());
    }

    /**
     * Ends old sessions, and takes samples for those in use. An unused console asks the cluster
     * nothing.
     */
    public void tick() {
        byId.forEach((id, session) -> {
            if (session.idleTime().compareTo(IDLE) > 0
                    || session.age().compareTo(LIFETIME) > 0
                    || session.monitor().isUnauthenticated()) {
                end(id);
            }
        });
        Stream.concat(shared.stream(), byId.values().stream())
                .filter(session -> session.idleTime().compareTo(IDLE) <= 0)
                .forEach(session -> session.monitor().sample());
    }

    @Override
    public void close() {
        byId.keySet().forEach(this::end);
        shared.ifPresent(session -> session.client().close());
    }
}
