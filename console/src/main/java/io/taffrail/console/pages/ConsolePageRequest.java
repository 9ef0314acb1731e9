// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.Admin;
import io.taffrail.console.live.CachedAdminQuery;
import io.taffrail.console.live.ConsoleClusterCache;
import io.taffrail.console.live.ConsoleSession;
import io.taffrail.console.records.RecordQuery;
import io.taffrail.console.web.ConsoleExchange;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.PlainText;
import io.taffrail.model.access.PrincipalRights;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gives the handler of a console page one HTTP request with the user's session. The handler reads
 * the cluster's figures through it, and answers with a template. For one thread.
 */
record ConsolePageRequest(
        ConsoleExchange exchange, ConsoleSession session, ConsolePageFrame frame) {
    /** Age of the state of nodes, so that a dead one shows within two seconds. */
    static final Duration QUICK = Duration.ofMillis(400);

    /** Age of figures for which brokers ask many leaders. */
    static final Duration USUAL = Duration.ofSeconds(2);

    private static final Duration PATIENCE = Duration.ofMillis(300);

    /** Longer than the client's time to connect, whose failure says more. */
    private static final Duration FIRST_PATIENCE = Duration.ofSeconds(7);

    private static final Duration FIRST_PATIENCE_FOR_A_PART = Duration.ofMillis(700);

    HttpParameters query() {
        return exchange.query();
    }

    RecordQuery records(HttpParameters query) {
        return RecordQuery.of(query, frame.types());
    }

    ConsoleClusterCache monitor() {
        return session.monitor();
    }

    Admin admin() {
        return session.client().admin();
    }

    /** Returns figures without which there is no page. Old ones mark the page as old. */
    <T> T need(CachedAdminQuery<T> reading, Duration maxAge) {
        CachedAdminQuery.State<T> state = read(reading, maxAge, FIRST_PATIENCE);
        if (state.value().isEmpty()) {
            throw state.failure()
                    .orElseGet(() ->
                            new ConsoleRequestException(503, "The cluster has not answered yet."));
        }
        if (!state.isCurrent()) {
            frame.markOld(
                    state.time(),
                    state.failure()
                            .map(why -> ConsoleErrorTranslator.explain(why).getMessage())
                            .orElse(""));
        }
        return state.value().get();
    }

    /**
     * Returns figures for a part of a page. They are old only if the whole page is marked as old.
     */
    <T> PageSection<T> want(CachedAdminQuery<T> reading, Duration maxAge) {
        CachedAdminQuery.State<T> state = read(reading, maxAge, FIRST_PATIENCE_FOR_A_PART);
        return new PageSection<>(
                state.isCurrent() || frame.oldSince().isPresent()
                        ? state.value()
                        : Optional.empty(),
                state.failure()
                        .map(why -> ConsoleErrorTranslator.explain(why).getMessage())
                        .orElse("Waiting for the cluster…"));
    }

    private static <T> CachedAdminQuery.State<T> read(
            CachedAdminQuery<T> reading, Duration maxAge, Duration firstPatience) {
        reading.refresh(maxAge);
        return reading.await(PATIENCE, firstPatience);
    }

    /** Answers with a template, whose parameters follow as pairs of name and value. */
    void render(String template, Object... pairs) throws IOException {
        frame.limitTo(this::rights);
        Map<String, Object> parameters = new HashMap<>(Map.of("frame", frame, "query", query()));
        for (int i = 0; i < pairs.length; i += 2) {
            parameters.put((String) pairs[i], pairs[i + 1]);
        }
        exchange.html(200, ConsoleTemplates.render(template, parameters));
    }

    /** Returns all rights while those of the visitor are unknown, as in an outage. */
    private PrincipalRights rights() {
        return read(monitor().caller(), Duration.ofSeconds(5), FIRST_PATIENCE_FOR_A_PART)
                .value()
                .filter(caller -> !caller.principal().isEmpty())
                .map(caller -> new PrincipalRights(caller.rules(), caller.quota()))
                .orElse(PrincipalRights.ALL);
    }

    /** Shows a page after a change. */
    void changed(String next) throws IOException {
        monitor().forget();
        exchange.redirect(next);
    }

    /** Returns true for the first of the two steps of a harmful change. */
    boolean wantsPreview() {
        return exchange.form().has("preview") && !exchange.form().has("apply");
    }

    /**
     * Shows what a change would destroy, and the button that makes it.
     *
     * @param value what that button sends as the field "apply"
     */
    void ask(List<String> losses, String submit, String value) throws IOException {
        render("part/deletion", "losses", losses, "submit", submit, "value", value);
    }

    /** Returns whether the user has agreed to a deletion. Otherwise it asks, as the answer. */
    boolean confirmsDeletion(String name, Supplier<List<String>> lossesOf) throws IOException {
        requireName(exchange.form(), name);
        List<String> losses = wantsPreview() ? lossesOf.get() : List.of();
        if (!losses.isEmpty()) {
            ask(losses, "Delete all the same", "yes");
        }
        return losses.isEmpty();
    }

    /** Refuses a deletion unless the user has typed the name. */
    static void requireName(HttpParameters form, String name) {
        if (!form.raw("confirm").equals(PlainText.line(name))) {
            throw ConsoleRequestException.invalid(
                    "Type the exact name to confirm. Nothing was deleted.");
        }
    }
}
