// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.console.live.Sessions;
import io.taffrail.console.web.Exchange;
import io.taffrail.console.web.Parameters;
import io.taffrail.console.web.Site;
import java.io.IOException;
import java.util.Map;

/**
 * Signing in with a password or a token, and out. The browser gets a random id, and the token stays
 * in the console's memory.
 */
record SignInPage(Sessions sessions) {
    static final String COOKIE = "taffrail";

    /** Sends the browser to the form, from which it returns to the page that it wanted. */
    static void ask(Exchange exchange) throws IOException {
        exchange.redirect(
                Format.link(
                        Site.SIGN_IN, "next", exchange.isPost() ? "/" : exchange.pathAndQuery()));
    }

    /** Answers a request for signing in or out. Returns false if it asks for something else. */
    boolean serve(Exchange exchange, Frame frame) throws IOException {
        if (exchange.path().equals(Site.SIGN_IN) && exchange.isPost()) {
            exchange.setCookie(
                    COOKIE, sessions.signIn(tokenIn(exchange.form()), exchange.client()));
            sessions.end(exchange.cookie(COOKIE));
            exchange.redirect(Format.link(local(exchange.query().raw("next"))));
        } else if (exchange.path().equals(Site.SIGN_IN)) {
            exchange.html(
                    200,
                    Templates.render("signIn", Map.of("frame", frame, "query", exchange.query())));
        } else if (exchange.path().equals("/sign-out") && exchange.isPost()) {
            sessions.end(exchange.cookie(COOKIE));
            exchange.setCookie(COOKIE, "");
            exchange.redirect(Format.link(Site.SIGN_IN));
        } else {
            return false;
        }
        return true;
    }

    /** Accepts a user's whole token in the place of its password, too. */
    private static String tokenIn(Parameters form) {
        String secret =
                form.required("token")
                        .strip()
                        .replaceFirst("(?i)^(Authorization:\\s*)?Bearer\\s+", "");
        String user = form.raw("user").strip();
        return user.isEmpty() || secret.startsWith(user + ":") ? secret : user + ":" + secret;
    }

    /**
     * Returns a path of the console, so that a link cannot lead to another site after signing in.
     */
    static String local(String next) {
        return next.matches("/([a-z][a-z/]*)?(\\?[!-~]*)?") ? next : "/";
    }
}
