// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.console.live.ConsoleSessions;
import io.taffrail.console.web.ConsoleExchange;
import io.taffrail.console.web.ConsoleHttpHandler;
import io.taffrail.console.web.ConsoleRequestException;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import java.io.IOException;
import java.util.Map;

/**
 * Serves the console's sign-in form, signs a user in with a password or a token, and signs the user
 * out. The browser gets only a random session id in a cookie, and the token stays in the console's
 * memory.
 */
record SignInPage(ConsoleSessions sessions) {
    static final String COOKIE = "taffrail";

    /** Sends the browser to the form, from which it returns to the page that it wanted. */
    static void ask(ConsoleExchange exchange) throws IOException {
        exchange.redirect(
                ConsoleFormat.link(
                        ConsoleHttpHandler.SIGN_IN,
                        "next",
                        exchange.isPost() ? "/" : exchange.pathAndQuery()));
    }

    /** Answers a request for signing in or out. Returns false if it asks for something else. */
    boolean serve(ConsoleExchange exchange, ConsolePageFrame frame) throws IOException {
        if (exchange.path().equals(ConsoleHttpHandler.SIGN_IN) && exchange.isPost()) {
            String id = signIn(exchange);
            exchange.setCookie(COOKIE, id);
            sessions.end(exchange.cookie(COOKIE));
            String next = local(exchange.query().raw("next"));
            exchange.redirect(
                    ConsoleFormat.link(next.equals("/") && !seesCluster(id) ? "/topics" : next));
        } else if (exchange.path().equals(ConsoleHttpHandler.SIGN_IN)) {
            exchange.html(
                    200,
                    ConsoleTemplates.render(
                            "signIn", Map.of("frame", frame, "query", exchange.query())));
        } else if (exchange.path().equals("/sign-out") && exchange.isPost()) {
            sessions.end(exchange.cookie(COOKIE));
            exchange.setCookie(COOKIE, "");
            exchange.redirect(ConsoleFormat.link(ConsoleHttpHandler.SIGN_IN));
        } else {
            return false;
        }
        return true;
    }

    private String signIn(ConsoleExchange exchange) {
        try {
            return sessions.signIn(tokenIn(exchange.form()), exchange.client());
        } catch (TaffrailException e) {
            ConsoleRequestException refusal = ConsoleErrorTranslator.explain(e);
            throw new ConsoleRequestException(
                    refusal.status(),
                    refusal.getMessage().replace("Cannot describe the caller", "Cannot sign in"));
        }
    }

    private boolean seesCluster(String id) {
        return sessions.find(id)
                .map(session -> TaffrailClient.await(session.client().admin().describeCaller()))
                .filter(caller ->
                        new PrincipalRights(caller.rules(), caller.quota())
                                .allows(Permission.onCluster(Operation.DESCRIBE)))
                .isPresent();
    }

    /** Accepts a user's whole token in the place of its password, too. */
    private static String tokenIn(HttpParameters form) {
        String secret =
                form.required("token")
                        .strip()
                        .replaceFirst("(?i)^(Authorization:\\s*)?Bearer\\s+", "");
        String user = form.raw("user").strip();
        if (!(user + secret).matches("[!-~]+")) {
            throw new ConsoleRequestException(
                    400,
                    "A name, password or token must have only printable ASCII characters, and no spaces. Others work only with Kafka's clients.");
        }
        return user.isEmpty() || secret.startsWith(user + ":") ? secret : user + ":" + secret;
    }

    /**
     * Returns a path of the console, so that a link cannot lead to another site after signing in.
     */
    static String local(String next) {
        return next.matches("/([a-z][a-z/]*)?(\\?[!-~]*)?") ? next : "/";
    }
}
