// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.TaffrailClient;
import io.taffrail.console.live.ConsoleSession;
import io.taffrail.console.live.ConsoleSessions;
import io.taffrail.console.records.RecordExport;
import io.taffrail.console.web.ConsoleExchange;
import io.taffrail.console.web.ConsoleHttpHandler;
import io.taffrail.console.web.ConsoleRequestException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps the paths of the web console to the handlers of its pages and forms. It finds the session of
 * a request, and turns failures into error pages. Thread-safe.
 */
public final class ConsoleRouter implements ConsoleHttpHandler.Pages {
    private static final Logger LOG = LoggerFactory.getLogger(ConsoleRouter.class);

    private interface Route {
        void serve(ConsolePageRequest visit) throws IOException;
    }

    private final ConsoleSessions sessions;
    private final ConsolePageSettings setup;
    private final SignInPage signIn;
    private final Map<String, Route> pages = new HashMap<>();
    private final Map<String, Route> changes = new HashMap<>();

    public ConsoleRouter(ConsoleSessions sessions, ConsolePageSettings setup, RecordExport export) {
        this.sessions = sessions;
        this.setup = setup;
        this.signIn = new SignInPage(sessions);
        RecordStreams streams = new RecordStreams(export);
        pages.put("/", ClusterPages::cluster);
        pages.put("/broker", ClusterPages::broker);
        pages.put("/topics", TopicPages::list);
        pages.put("/topic", TopicPages::partitions);
        pages.put("/topic/groups", TopicPages::groups);
        pages.put("/topic/queues", TopicPages::queues);
        pages.put("/topic/settings", TopicPages::settings);
        pages.put("/records", RecordPages::list);
        pages.put("/records/events", streams::events);
        pages.put("/records/download", streams::download);
        pages.put("/record", streams::one);
        pages.put("/groups", GroupPages::list);
        pages.put("/group", GroupPages::one);
        pages.put("/groups/transactions", GroupPages::transactions);
        pages.put("/queues", QueuePages::list);
        pages.put("/queue", QueuePages::one);
        pages.put("/queue/dead", QueuePages::deadLetters);
        pages.put("/queue/jobs", ConsoleJobPages::list);
        pages.put("/queue/job", ConsoleJobPages::one);
        pages.put("/access", AccessPage::show);
        changes.put("/topics/create", TopicForms::create);
        changes.put("/topic/alter", TopicForms::alter);
        changes.put("/topic/add-partitions", TopicForms::addPartitions);
        changes.put("/topic/trim", TopicForms::trim);
        changes.put("/topic/delete", TopicForms::delete);
        changes.put("/records/send", RecordPages::send);
        changes.put("/group/reset", GroupPages::reset);
        changes.put("/group/delete", GroupPages::delete);
        changes.put("/groups/transactions/abort", GroupPages::abort);
        changes.put("/queues/create", QueuePages::create);
        changes.put("/queue/redrive", QueuePages::redrive);
        changes.put("/queue/pause", QueuePages::pause);
        changes.put("/queue/resume", QueuePages::resume);
        changes.put("/queue/limit", QueuePages::limit);
        changes.put("/queue/job/change", ConsoleJobPages::change);
        changes.put("/queue/delete", QueuePages::delete);
    }

    @Override
    public void serve(ConsoleExchange exchange) throws IOException {
        Optional<ConsoleSession> session = sessions.find(exchange.cookie(SignInPage.COOKIE));
        ConsolePageFrame frame =
                new ConsolePageFrame(
                        exchange.base(),
                        exchange.path(),
                        session.map(ConsoleSession::user).orElse(""),
                        setup,
                        () -> session.flatMap(known -> known.client().clusterId()));
        try {
            if (sessions.needSignIn()) {
                exchange.requireTls();
            }
            if (sessions.needSignIn() && signIn.serve(exchange, frame)) {
                return;
            }
            if (session.isEmpty()) {
                SignInPage.ask(exchange);
                return;
            }
            exchange.admit();
            requireSameCluster(exchange, session.get());
            route(exchange).serve(new ConsolePageRequest(exchange, session.get(), frame));
        } catch (RuntimeException e) {
            fail(exchange, frame, e);
        }
    }

    /**
     * Refuses the requests of a tab that shows another cluster, such as after a new port-forward.
     */
    private static void requireSameCluster(ConsoleExchange exchange, ConsoleSession session) {
        String shown = exchange.header("Taffrail-Cluster");
        if (shown.isEmpty()) {
            return;
        }
        if (session.client().clusterId().isEmpty()) {
            TaffrailClient.await(session.client().admin().describeCaller());
        }
        if (!session.client().clusterId().orElse(shown).equals(shown)) {
            throw new ConsoleRequestException(
                    409,
                    "This address now leads to another cluster. Nothing was changed. Load the page again.");
        }
    }

    private Route route(ConsoleExchange exchange) {
        if (exchange.isPost() && setup.readOnly()) {
            throw new ConsoleRequestException(403, "This console is read-only.");
        }
        Route route = (exchange.isPost() ? changes : pages).get(exchange.path());
        if (route == null) {
            throw new ConsoleRequestException(404, "There is no such page.");
        }
        return route;
    }

    private void fail(ConsoleExchange exchange, ConsolePageFrame frame, RuntimeException failure)
            throws IOException {
        ConsoleRequestException refusal = ConsoleErrorTranslator.explain(failure);
        if (refusal.status() == 500) {
            LOG.warn("the console could not serve {}", exchange.path(), failure);
        }
        if (exchange.isCommitted()) {
            throw new IOException(failure);
        }
        if (refusal.status() == 401
                && sessions.needSignIn()
                && !exchange.path().equals(ConsoleHttpHandler.SIGN_IN)) {
            sessions.end(exchange.cookie(SignInPage.COOKIE));
            SignInPage.ask(exchange);
            return;
        }
        exchange.html(
                refusal.status(),
                ConsoleTemplates.render(
                        exchange.isPost() ? "part/refusal" : "problem",
                        Map.of("frame", frame, "refusal", refusal)));
    }
}
