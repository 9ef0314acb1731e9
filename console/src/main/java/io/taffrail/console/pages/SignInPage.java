// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.console.live.Sessions;
import io.taffrail.console.web.Exchange;
import java.io.IOException;
import java.util.Map;

/**
 * Signing in with a token, and out. The browser gets a random id, and the token stays in the
 * console's memory.
 */
record SignInPage(Sessions sessions) {
    static final String COOKIE = "__Host-taffrail";

    /** Sends the browser to the form, from which it returns to the page that it wanted. */
    static void ask(Exchange exchange) throws IOException {
        exchange.redirect(
                Format.link("/sign-in", "next", exchange.isPost() ? "/" : exchange.pathAndQuery()));
    }

    /** Answers a request for signing in or out. Returns false if it asks for something else. */
    boolean serve(Exchange exchange, Frame frame) throws IOException {
        if (exchange.path().equals("/sign-in") && exchange.isPost()) {
            exchange.setCookie(COOKIE, sessions.signIn(exchange.form().required("token").strip()));
            sessions.end(exchange.cookie(COOKIE));
            exchange.redirect(local(exchange.query().raw("next")));
        } else if (exchange.path().equals("/sign-in")) {
            exchange.html(
                    200,
                    Templates.render("signIn", Map.of("frame", frame, "query", exchange.query())));
        } else if (exchange.path().equals("/sign-out") && exchange.isPost()) {
            sessions.end(exchange.cookie(COOKIE));
            exchange.setCookie(COOKIE, "");
            exchange.redirect("/sign-in");
        } else {
            return false;
        }
        return true;
    }

    /**
     * Returns a path of the console, so that a link cannot lead to another site after signing in.
     */
    static String local(String next) {
        return next.matches("/([a-z][a-z/]*)?(\\?[!-~]*)?") ? next : "/";
    }
}
