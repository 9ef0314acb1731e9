// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.testsupport.EnvironmentFailure;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.net.BindException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.AssertionFailedError;
import org.opentest4j.MultipleFailuresError;

class TraceTest {
    private static final String QUOTED =
            "the log:\nCaused by: java.net.BindException: Address already in use";

    private static Trace of(Throwable thrown) {
        StringWriter text = new StringWriter();
        thrown.printStackTrace(new PrintWriter(text));
        return new Trace(Objects.toString(thrown.getMessage(), ""), text.toString());
    }

    private static Throwable late() {
        return new EnvironmentFailure("not within PT30S: a leader");
    }

    private static Throwable finding() {
        return new AssertionFailedError("\nexpected: 7\n but was: 6");
    }

    private static Throwable takenPort() {
        return new IOException("cannot serve HTTP", new BindException("Address already in use"));
    }

    private static Throwable suppressing(Throwable thrown, Throwable... others) {
        List.of(others).forEach(thrown::addSuppressed);
        return thrown;
    }

    private static Throwable group(Throwable... failures) {
        return suppressing(new MultipleFailuresError("a case", List.of(failures)), failures);
    }

    static List<Throwable> ofEnvironment() {
        Throwable shared = late();
        return List.of(
                late(),
                new EnvironmentFailure("ended:\nCaused by: java.lang.AssertionError: only quoted"),
                new TimeoutException(),
                new ExecutionException(late()),
                new AssertionError(new ExecutionException(new TimeoutException())),
                new InvocationTargetException(late()),
                new ParameterResolutionException("Failed to resolve parameter", late()),
                Status.DEADLINE_EXCEEDED
                        .withDescription("CallOptions deadline exceeded after 9s")
                        .asRuntimeException(),
                takenPort(),
                suppressing(new TimeoutException("a() timed out"), new InterruptedException()),
                suppressing(
                        new TimeoutException(),
                        new AssertionError("waiting", new InterruptedException())),
                suppressing(
                        takenPort(),
                        new NullPointerException(
                                "Cannot invoke \"a.Node.close()\" because \"this.node\" is null")),
                group(late(), takenPort()),
                group(new AssertionError(shared), new AssertionError(shared)));
    }

    static List<Throwable> others() {
        return List.of(
                finding(),
                new AssertionError("not within PT1M30S: all records arrive"),
                new AssertionError("the reader failed", new TimeoutException()),
                new AssertionError("the node must start", takenPort()),
                new IllegalStateException("seed 5 fails", new TimeoutException()),
                new IllegalStateException(QUOTED),
                new BindException("Cannot assign requested address"),
                new ExecutionException(finding()),
                new EnvironmentFailure("a step", finding()),
                Status.DEADLINE_EXCEEDED.withDescription("not replicated").asRuntimeException(),
                suppressing(late(), finding()),
                suppressing(late(), new IllegalStateException("log start 7 > high watermark 5")),
                suppressing(late(), new NullPointerException()),
                suppressing(late(), suppressing(late(), finding())),
                suppressing(new TimeoutException(), new InterruptedException(), finding()),
                new ExecutionException(suppressing(late(), finding())),
                suppressing(finding(), late()),
                suppressing(new IOException("a", new IOException("b")), takenPort()),
                group(late(), finding()),
                group());
    }

    @ParameterizedTest
    @MethodSource("ofEnvironment")
    void theEnvironmentExplainsDeadlinesAndTakenPorts(Throwable thrown) {
        assertThat(of(thrown).isOfEnvironment()).as(of(thrown).text()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("others")
    void theEnvironmentExplainsNothingElseWhereverItIsInTheTrace(Throwable thrown) {
        assertThat(of(thrown).isOfEnvironment()).as(of(thrown).text()).isFalse();
    }
}
