// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs the interactive screen of {@code taffrail top}, and refreshes it until the user quits. The
 * thread that calls {@link #run} owns all state. One thread waits for key presses and another for
 * the cluster; both pass on events.
 */
final class LiveView {
    /** Time after which a new size of the terminal is noticed. */
    private static final long REDRAW_MS = 500;

    /**
     * Pause between two refreshes, in multiples of the time that a refresh takes, if that is longer
     * than the interval. A cluster with thousands of topics would otherwise be asked all the time.
     */
    private static final int PAUSE_FACTOR = 3;

    /** Limit of such a pause, because a refresh also takes long if a broker hangs. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

    /** Time after the next answer is due from which the view says that it is old. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private final Terminal terminal;
    private final TopSampler sampler;
    private final Duration interval;
    private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();

    private TopViewOptions choice;
    private Optional<TopSnapshot> last = Optional.empty();
    private Optional<TopView> view = Optional.empty();
    private Optional<String> failure = Optional.empty();
    private long answeredNanos = System.nanoTime();
    private Duration nextAnswer;

    LiveView(Terminal terminal, TopSampler sampler, Duration interval, TopViewOptions choice) {
        this.terminal = terminal;
        this.sampler = sampler;
        this.interval = interval;
        this.nextAnswer = interval;
        this.choice = choice;
    }

    /** Shows the view until the user quits. */
    void run() throws IOException, InterruptedException {
        Thread.ofPlatform().daemon().name("keys").start(this::readKeys);
        Thread.ofPlatform().daemon().name("sampler").start(this::sample);
        while (!choice.ended()) {
            TerminalSize size = terminal.size();
            terminal.show(TopScreenLayout.live(view, notice(), choice, size), size);
            Runnable event = events.poll(REDRAW_MS, TimeUnit.MILLISECONDS);
            while (event != null) {
                event.run();
                event = events.poll();
            }
        }
    }

    private void readKeys() {
        try {
            for (var keys = terminal.readKeys(); keys.isPresent(); keys = terminal.readKeys()) {
                String pressed = keys.get();
                events.add(() -> choice = choice.press(pressed));
            }
        } catch (IOException e) {
            // the terminal is gone
        }
        events.add(() -> choice = choice.quit());
    }

    private void sample() {
        try {
            while (true) {
                Duration pause = interval;
                try {
                    long started = System.nanoTime();
                    TopSnapshot snapshot = sampler.take().snapshot();
                    Duration took = Duration.ofNanos(System.nanoTime() - started);
                    pause = pauseAfter(took, interval);
                    Duration next = pause.plus(took);
                    events.add(() -> received(snapshot, next));
                } catch (RuntimeException e) {
                    events.add(() -> failure = Optional.of(String.valueOf(e.getMessage())));
                }
                Thread.sleep(pause.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the pause after a refresh. */
    static Duration pauseAfter(Duration took, Duration interval) {
        Duration fair = took.multipliedBy(PAUSE_FACTOR);
        Duration pause = fair.compareTo(LONGEST_PAUSE) < 0 ? fair : LONGEST_PAUSE;
        return pause.compareTo(interval) > 0 ? pause : interval;
    }

    private void received(TopSnapshot snapshot, Duration next) {
        if (!choice.paused()) {
            view = Optional.of(TopView.of(last, snapshot));
        }
        last = Optional.of(snapshot);
        failure = Optional.empty();
        answeredNanos = System.nanoTime();
        nextAnswer = next;
    }

    /** Returns why the view is old, or empty if it is up to date. */
    private Optional<String> notice() {
        Duration age = Duration.ofNanos(System.nanoTime() - answeredNanos);
        if (failure.isEmpty() && age.compareTo(nextAnswer.plus(PATIENCE)) <= 0) {
            return Optional.empty();
        }
        return Optional.of(
                "no answer for %d s, trying again%s"
                        .formatted(
                                age.toSeconds(), failure.map(reason -> ": " + reason).orElse("")));
    }
}
