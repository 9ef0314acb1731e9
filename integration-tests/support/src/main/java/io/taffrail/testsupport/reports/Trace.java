// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Printed stack trace of a failure. It consists of chains: the exception with its causes, and each
 * suppressed exception with its causes. A chain is a list of headers, "TYPE: MESSAGE".
 *
 * @param message whole message of the outermost exception, which may quote other stack traces
 */
record Trace(String message, String text) {
    private static final Pattern HEADER =
            Pattern.compile("(?m)^(\\t*)(Caused by|Suppressed): (\\[CIRCULAR REFERENCE: )?(.*)");

    /** Our own type, and the timeouts of JUnit's {@code @Timeout}, of futures and of libraries. */
    private static final Pattern ENVIRONMENT =
            Pattern.compile(
                    "(io\\.taffrail\\.testsupport\\.EnvironmentFailure"
                            + "|java\\.util\\.concurrent\\.TimeoutException"
                            + "|java\\.net\\.SocketTimeoutException"
                            + "|java\\.net\\.http\\.Http(Connect)?TimeoutException"
                            + "|com\\.microsoft\\.playwright\\.TimeoutError"
                            + "|io\\.grpc\\.StatusRuntimeException: DEADLINE_EXCEEDED: CallOptions)\\b");

    /** Wrappers of reflection and of JUnit, whose message is not just their cause. */
    private static final Pattern WRAPPER =
            Pattern.compile(
                    "[\\w.]+\\.(InvocationTargetException|ExceptionInInitializerError"
                            + "|ParameterResolutionException)\\b");

    private static final Pattern ASSERTION =
            Pattern.compile("org\\.opentest4j\\.|org\\.assertj\\.|[\\w.$]*Assertion");
    private static final Pattern TAKEN_PORT = Pattern.compile("Address already in use");
    private static final Pattern INTERRUPTION =
            Pattern.compile("java\\.[\\w.]+\\.(Interrupted(IO)?|ClosedByInterrupt)Exception");

    /** A method that cleans up finds no node in its field, because the start has failed. */
    private static final Pattern UNSET_FIELD =
            Pattern.compile(
                    "java\\.lang\\.NullPointerException: Cannot invoke \"[\\w.$]+\\.(close|stop|shutdown\\w*)\\(\\)\"");

    private static final String GROUP = "org.opentest4j.MultipleFailuresError";

    /** Returns whether the environment explains the failure, and all that it has suppressed. */
    boolean isOfEnvironment() {
        List<List<String>> chains = chains();
        List<List<String>> suppressed = chains.subList(1, chains.size());
        if (text.startsWith(GROUP)) {
            return !suppressed.isEmpty() && suppressed.stream().allMatch(Trace::blamesEnvironment);
        }
        return blamesEnvironment(chains.get(0))
                && suppressed.stream()
                        .allMatch(chain -> blamesEnvironment(chain) || isConsequence(chain));
    }

    String firstLine() {
        return text.lines().findFirst().orElse("");
    }

    private List<List<String>> chains() {
        List<List<String>> chains = new ArrayList<>();
        chains.add(new ArrayList<>(List.of(firstLine())));
        Map<Integer, List<String>> openByDepth = new HashMap<>(Map.of(0, chains.get(0)));
        int start = text.indexOf(message);
        Matcher header = HEADER.matcher(text.substring(start < 0 ? 0 : start + message.length()));
        while (header.find()) {
            int depth = header.group(1).length();
            boolean isSuppressed = header.group(2).equals("Suppressed");
            boolean isPrintedBefore = header.group(3) != null;
            if (isSuppressed && isPrintedBefore) {
                continue;
            }
            if (isSuppressed || !openByDepth.containsKey(depth)) {
                List<String> chain = new ArrayList<>();
                chains.add(chain);
                openByDepth.put(depth, chain);
            }
            String line = header.group(4);
            openByDepth.get(depth).add(isPrintedBefore ? line.replaceFirst("]$", "") : line);
        }
        return chains;
    }

    /**
     * Looks through wrappers that say nothing of their own. So {@code new AssertionError(timeout)}
     * counts, but {@code new AssertionError("the reader failed", timeout)} is a checker's verdict.
     */
    private static boolean blamesEnvironment(List<String> chain) {
        int first = 0;
        while (first + 1 < chain.size() && onlyWraps(chain.get(first), chain.get(first + 1))) {
            first++;
        }
        List<String> rest = chain.subList(first, chain.size());
        return rest.stream().noneMatch(header -> ASSERTION.matcher(header).lookingAt())
                && (ENVIRONMENT.matcher(rest.get(0)).lookingAt()
                        || TAKEN_PORT.matcher(rest.get(rest.size() - 1)).find());
    }

    private static boolean onlyWraps(String header, String cause) {
        return WRAPPER.matcher(header).lookingAt()
                || header.substring(header.indexOf(": ") + 1).strip().equals(cause.strip());
    }

    /** Returns whether a suppressed exception only follows from a timeout or a failed start. */
    private static boolean isConsequence(List<String> chain) {
        String root = chain.get(chain.size() - 1);
        return INTERRUPTION.matcher(root).lookingAt() || UNSET_FIELD.matcher(root).lookingAt();
    }
}
