// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.Strings;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.cluster.TopicEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds the topics that match the names and the pattern of a Kafka consumer's subscription. It asks
 * the cluster with the member's own rights (N5), and refuses patterns that would cost too much.
 */
final class KafkaSubscriptionResolver {
    private static final int MAX_PATTERN_CHARS = 4_096;
    private static final int MAX_INSTRUCTIONS = 10_000;

    /** Instructions times characters that take at most about a millisecond. */
    private static final int STEPS_PER_TURN = 50_000;

    private static final Pattern REPETITION =
            Pattern.compile("([)}?]|\\\\E|)\\{([0-9]{1,4})(?:,([0-9]{0,4}))?\\}");

    private KafkaSubscriptionResolver() {}

    /** Returns why a pattern is refused. */
    static Optional<String> objection(String pattern) {
        try {
            return pattern.length() > MAX_PATTERN_CHARS
                            || expandedChars(pattern) > 100.0 * MAX_INSTRUCTIONS
                            || Pattern.compile(pattern).programSize() > MAX_INSTRUCTIONS
                    ? Optional.of("the pattern is too long or has too many repetitions")
                    : Optional.empty();
        } catch (PatternSyntaxException e) {
            return Optional.of(
                    "the pattern is no regular expression of RE2: " + e.getDescription());
        } catch (StackOverflowError e) {
            return Optional.of("the pattern is nested too deeply");
        }
    }

    /**
     * Returns an upper bound. The compiler copies a repeated part, so nested repetitions multiply.
     */
    private static double expandedChars(String pattern) {
        double ofGroups = 1;
        double ofSingle = 1;
        for (Matcher found = REPETITION.matcher(pattern); found.find(); ) {
            int count =
                    Math.max(
                            1,
                            Integer.parseInt(
                                    Strings.isNullOrEmpty(found.group(3))
                                            ? found.group(2)
                                            : found.group(3)));
            if (found.group(1).isEmpty()) {
                ofSingle = Math.max(ofSingle, count);
            } else {
                ofGroups *= count;
            }
        }
        return pattern.length() * ofGroups * ofSingle;
    }

    /** Fails with ACCESS_DENIED if the caller may not see a topic that it names. */
    static CompletableFuture<List<KafkaTopicSubscription.Topic>> resolve(
            GatewayCaller caller, KafkaTopicSubscription subscription) {
        Set<String> named =
                subscription.names().stream()
                        .filter(name -> Topic.isValid(name) && !TopicEntry.isInternal(name))
                        .collect(Collectors.toSet());
        return matching(caller, subscription.pattern())
                .thenApply(matched ->
                        Stream.concat(named.stream(), matched.stream())
                                .distinct()
                                .sorted()
                                .toList())
                .thenCompose(names ->
                        names.isEmpty()
                                ? completedFuture(WatchTopicsResponse.getDefaultInstance())
                                : GatewayTopicQueries.leaders(caller, names))
                .thenApply(state -> topicsIn(state, named));
    }

    private static CompletableFuture<List<String>> matching(GatewayCaller caller, String pattern) {
        if (pattern.isEmpty()) {
            return completedFuture(List.of());
        }
        return GatewayTopicQueries.names(caller)
                .thenCompose(
                        all -> matching(Pattern.compile(pattern), all.iterator(), caller.thread()));
    }

    /**
     * Matches a few names at a time, so that the thread serves its other connections in between.
     */
    static CompletableFuture<List<String>> matching(
            Pattern pattern, Iterator<String> names, Executor thread) {
        CompletableFuture<List<String>> done = new CompletableFuture<>();
        matchSome(pattern, names, thread, new ArrayList<>(), done);
        return done;
    }

    private static void matchSome(
            Pattern pattern,
            Iterator<String> names,
            Executor thread,
            List<String> found,
            CompletableFuture<List<String>> done) {
        for (long steps = 0; names.hasNext() && steps < STEPS_PER_TURN; ) {
            String name = names.next();
            steps += (long) pattern.programSize() * name.length();
            if (pattern.matches(name)) {
                found.add(name);
            }
        }
        if (names.hasNext()) {
            thread.execute(() -> matchSome(pattern, names, thread, found, done));
        } else {
            done.complete(found);
        }
    }

    private static List<KafkaTopicSubscription.Topic> topicsIn(
            WatchTopicsResponse state, Set<String> named) {
        Optional<String> denied =
                state.getDeniedTopicsList().stream().filter(named::contains).findFirst();
        if (denied.isPresent()) {
            throw new CompletionException(
                    new RefusedException(
                            LogFailure.of(
                                            LogError.ACCESS_DENIED,
                                            "the member may not describe the topic " + denied.get())
                                    .with("permission", "describe topic:" + denied.get())));
        }
        return state.getTopicsList().stream()
                .map(topic ->
                        new KafkaTopicSubscription.Topic(
                                topic.getTopic(),
                                UUID.fromString(topic.getTopicId()),
                                topic.getPartitionsCount()))
                .sorted(Comparator.comparing(KafkaTopicSubscription.Topic::name))
                .toList();
    }
}
