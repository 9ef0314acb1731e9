// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.taffrail.model.config.Quantity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Exchange with its route, and with the values in its path and query. Every method that reads a
 * value throws an {@link HttpFailure} that names the parameter if the value is wrong (H9).
 */
final class Request {
    /** Longest wait of a page or of a take. */
    static final int MAX_WAIT_MS = 60_000;

    /** Longest delay or hold. */
    static final long LONGEST_MS = Duration.ofDays(365).toMillis();

    private static final Pattern HEADER_NAME = Pattern.compile("[a-z0-9_.-]+");
    private static final Set<String> SECRET_HEADERS =
            Set.of("authorization", "proxy-authorization", "cookie");
    private static final Route[] ROUTES = Route.values();

    private final Exchange exchange;
    private final Route route;
    private final List<String> variables;
    private final Supplier<OptionalLong> nowMs;

    /** Values with one character for each byte, because a key need not be text. */
    private final Map<Parameter, List<String>> query = new EnumMap<>(Parameter.class);

    private Request(
            Exchange exchange, Route route, List<String> variables, Supplier<OptionalLong> nowMs) {
        this.exchange = exchange;
        this.route = route;
        this.variables = variables;
        this.nowMs = nowMs;
    }

    /** Finds the route. */
    static Request of(Exchange exchange, Supplier<OptionalLong> nowMs) {
        String path = exchange.target().split("\\?", 2)[0];
        String[] segments = path.split("/", -1);
        List<String> methods = new ArrayList<>();
        for (Route route : ROUTES) {
            Optional<List<String>> variables = route.match(segments);
            if (variables.isPresent() && route.method().equals(exchange.method())) {
                return new Request(exchange, route, variables.get(), nowMs);
            }
            variables.ifPresent(_ -> methods.add(route.method()));
        }
        if (methods.isEmpty()) {
            throw Mistake.UNKNOWN_ROUTE.because(
                    "there is no route %s. /v1/openapi.json lists all routes. Metrics and health are at the address http.listen",
                    path);
        }
        exchange.setHeader("allow", String.join(", ", methods));
        throw Mistake.WRONG_METHOD.because(
                "%s takes %s, and not %s", path, String.join(" or ", methods), exchange.method());
    }

    /** Returns the cluster's time. */
    long nowMs() {
        return nowMs.get()
                .orElseThrow(() ->
                        Mistake.TIME_UNKNOWN.because(
                                "no majority of the brokers agrees on the time yet. If this lasts, see 'taffrail cluster health'"));
    }

    /** Decodes the query, and refuses parameters that the route does not take. */
    void readQuery() {
        if (exchange.target().contains("#")) {
            throw Mistake.INVALID_PARAMETER.because("the address has a #; write it as %%23");
        }
        Map<String, List<String>> given;
        try {
            given =
                    new QueryStringDecoder(
                                    exchange.target(), ISO_8859_1, true, Integer.MAX_VALUE, true)
                            .parameters();
        } catch (IllegalArgumentException e) {
            throw Mistake.INVALID_PARAMETER.because(
                    "the query has a %% without two hex digits; write the character itself as %%25");
        }
        given.forEach((name, values) -> query.put(parameter(name), values));
    }

    private Parameter parameter(String name) {
        for (Parameter each : route.parameters()) {
            if (each.toString().equals(name)) {
                return each;
            }
        }
        throw Mistake.UNKNOWN_PARAMETER.because(
                "%s %s has no parameter '%s'. It takes %s",
                route.method(),
                route.path(),
                name,
                route.parameters().isEmpty() ? "none" : route.parameters());
    }

    Exchange exchange() {
        return exchange;
    }

    Route route() {
        return route;
    }

    /** Returns the variable of the path with this number, from 0. */
    String variable(int index) {
        try {
            return QueryStringDecoder.decodeComponent(variables.get(index));
        } catch (IllegalArgumentException e) {
            throw Mistake.INVALID_PARAMETER.because("the path has a %% without two hex digits");
        }
    }

    boolean has(Parameter parameter) {
        return query.containsKey(parameter);
    }

    /** Refuses a request that has both parameters. */
    void refuseTogether(Parameter one, Parameter other) {
        if (has(one) && has(other)) {
            throw Mistake.INVALID_PARAMETER.because("%s cannot be used with %s", one, other);
        }
    }

    private Optional<String> single(Parameter parameter) {
        List<String> values = query.getOrDefault(parameter, List.of());
        if (values.size() > 1) {
            throw Mistake.INVALID_PARAMETER.because("%s is repeated", parameter);
        }
        return values.stream().findFirst();
    }

    /** Returns a value that is not empty. An empty one is usually a variable that was not set. */
    Optional<ByteString> bytes(Parameter parameter) {
        Optional<String> value = single(parameter);
        if (value.filter(String::isEmpty).isPresent()) {
            throw Mistake.INVALID_PARAMETER.because("%s is empty", parameter);
        }
        return value.map(each -> ByteString.copyFrom(each, ISO_8859_1));
    }

    Optional<String> text(Parameter parameter) {
        return bytes(parameter).map(ByteString::toStringUtf8);
    }

    /** Returns a text for people, which may be empty. */
    String note(Parameter parameter) {
        return ByteString.copyFrom(single(parameter).orElse(""), ISO_8859_1).toStringUtf8();
    }

    /** Returns the values of a parameter that may be repeated, or be a list with commas. */
    List<String> list(Parameter parameter) {
        return query.getOrDefault(parameter, List.of()).stream()
                .flatMap(Splitter.on(',').trimResults()::splitToStream)
                .toList();
    }

    /** Returns names of HTTP headers, in lower case. Those of credentials are refused (H3). */
    List<String> headerNames(Parameter parameter) {
        List<String> names = list(parameter).stream().map(Ascii::toLowerCase).toList();
        for (String name : names) {
            if (!HEADER_NAME.matcher(name).matches() || SECRET_HEADERS.contains(name)) {
                throw wrong(parameter, name, "the name of a header without credentials");
            }
        }
        return names;
    }

    boolean flag(Parameter parameter) {
        String value = Ascii.toLowerCase(single(parameter).orElse("false"));
        if (value.isEmpty()
                && Splitter.onPattern("[?&]")
                        .splitToList(exchange.target())
                        .contains(parameter + "=")) {
            throw Mistake.INVALID_PARAMETER.because(
                    "%s is empty; write it without =, or with true or false", parameter);
        }
        if (!List.of("", "true", "false").contains(value)) {
            throw wrong(parameter, value, "true or false");
        }
        return !value.equals("false");
    }

    Optional<Long> number(Parameter parameter, long least, long most) {
        return text(parameter).map(value -> number(parameter, value, least, most));
    }

    static long number(Parameter parameter, String value, long least, long most) {
        Long number = Longs.tryParse(value);
        if (number == null || number < least || number > most) {
            throw wrong(parameter, value, "a whole number from " + least + " to " + most);
        }
        return number;
    }

    /** Returns a duration. It needs a unit, because some mean seconds and others milliseconds. */
    Optional<Long> millis(Parameter parameter, long leastMs, long mostMs) {
        return text(parameter)
                .map(value -> {
                    long ms;
                    try {
                        boolean isClear = value.equals("0") || Quantity.hasUnit(value);
                        ms = isClear ? Quantity.MILLISECONDS.parse(value) : -1;
                    } catch (IllegalArgumentException e) {
                        ms = -1;
                    }
                    if (ms < leastMs || ms > mostMs) {
                        throw wrong(
                                parameter,
                                value,
                                "a time with a unit, such as 20s, from %s to %s"
                                        .formatted(
                                                Quantity.inWords(leastMs),
                                                Quantity.inWords(mostMs)));
                    }
                    return ms;
                });
    }

    Optional<Long> delayMs() {
        return millis(Parameter.DELAY, 0, LONGEST_MS);
    }

    int waitMs() {
        return millis(Parameter.WAIT, 0, MAX_WAIT_MS).orElse(0L).intValue();
    }

    static HttpFailure wrong(Parameter parameter, String value, String allowed) {
        return Mistake.INVALID_PARAMETER.because(
                "%s must be %s, but is '%s'", parameter, allowed, value);
    }

    /** Refuses a body for a route that takes none. Some clients always send an empty object. */
    static void requireNoBody(ByteString body) {
        if (!List.of("", "{}").contains(body.toStringUtf8().strip())) {
            throw Mistake.INVALID_BODY.because(
                    "this route takes no body. Put its parameters into the address, after a ?");
        }
    }
}
