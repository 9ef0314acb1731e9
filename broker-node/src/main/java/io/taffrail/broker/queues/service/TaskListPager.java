// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.internal.v1.JobCursor;
import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStates;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.ScanJobs;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.ListTasksRequest;
import io.taffrail.api.v1.ListTasksResponse;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskState;
import io.taffrail.broker.transport.connection.ListPage;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds one page of the list of a queue's unfinished tasks, ordered by partition and offset. Those
 * below the queue's cursor come from the coordinator, and the others from the log. One order for
 * both lets no task slip between two pages while the cursor moves. Its steps run one after the
 * other.
 */
final class TaskListPager {
    /** Limit that keeps a page with long errors below the size of a message. */
    private static final int MAX_JOBS = 500;

    /**
     * Beginning of a page.
     *
     * @param from empty for the first partition
     */
    record Place(Optional<JobPlace> from) {
        private static final Pattern TEXT =
                Pattern.compile(
                        "(?:true|false) (\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}) ([0-9]{1,9}) ([0-9]{1,18})");

        static Place of(ListPage page) throws RefusedException {
            if (page.after().isEmpty()) {
                return new Place(Optional.empty());
            }
            Matcher parts = TEXT.matcher(page.after().get());
            if (!parts.matches()) {
                throw RefusedException.invalidArgument(
                        "page_token", "must be the next_page_token of an earlier response");
            }
            return new Place(
                    Optional.of(
                            JobPlace.newBuilder()
                                    .setTopicId(parts.group(1))
                                    .setPartition(Integer.parseInt(parts.group(2)))
                                    .setOffset(Long.parseLong(parts.group(3)))
                                    .build()));
        }

        /** The first word is for nodes of 1.1, which may get the next page during an upgrade. */
        static String token(JobPlace from) {
            return ListPage.tokenAfter(
                    "false "
                            + from.getTopicId()
                            + " "
                            + from.getPartition()
                            + " "
                            + from.getOffset());
        }
    }

    private final RemoteQueue queue;
    private final Set<TaskState> states;
    private final int size;
    private final ListTasksResponse.Builder page = ListTasksResponse.newBuilder();
    private long readBytes;

    TaskListPager(RemoteQueue queue, ListTasksRequest request) {
        this.queue = queue;
        this.states =
                request.getStatesCount() == 0
                        ? TaskStatusAnswers.UNFINISHED
                        : Set.copyOf(request.getStatesList());
        this.size = Math.min(MAX_JOBS, ListPage.of(request.getPageSize(), "").size());
    }

    CompletableFuture<ListTasksResponse> from(Place start) {
        ScanJobs.Builder scan =
                ScanJobs.newBuilder()
                        .addAllStates(states.stream().sorted().toList())
                        .setLimit(size + 1);
        start.from.ifPresent(scan::setFrom);
        return queue.scan(scan)
                .thenCompose(scanned -> fill(start, scanned))
                .thenCompose(_ -> renameStrayLetters())
                .thenApply(done -> page.build());
    }

    /**
     * Gives a letter its own name if that of its origin means another job, as in a topic that was
     * created again. An action on the listed name would otherwise change that job.
     */
    private CompletableFuture<Void> renameStrayLetters() {
        List<TaskDescription.Builder> letters = new ArrayList<>();
        List<JobStep> origins = new ArrayList<>();
        for (TaskDescription.Builder job : page.getTasksBuilderList()) {
            if (job.hasLetter() && job.getName().getTopic().equals(queue.settings().getTopic())) {
                queue.placeOf(job.getName())
                        .ifPresent(place -> {
                            letters.add(job);
                            origins.add(JobStep.newBuilder().setPlace(place).build());
                        });
            }
        }
        return queue.take(origins, true)
                .thenAccept(found -> {
                    for (int i = 0; i < found.size(); i++) {
                        JobState origin = found.get(i);
                        long own = letters.get(i).getLetter().getOffset();
                        boolean isOwn =
                                switch (TaskStatusAnswers.shown(origin)) {
                                    case TASK_STATE_UNKNOWN ->
                                            !origin.hasLetterOffset()
                                                    || origin.getLetterOffset() == own;
                                    case TASK_STATE_DYING -> true;
                                    default -> false;
                                };
                        if (!isOwn) {
                            letters.get(i).setName(letters.get(i).getLetter());
                        }
                    }
                });
    }

    private CompletableFuture<?> fill(Place start, JobStates scanned) {
        // The coordinator has not told what lies beyond its last job, so the page ends there.
        Optional<JobPlace> stop =
                scanned.getJobsList().stream().skip(size).map(JobState::getPlace).findFirst();
        List<JobCursor> cursors =
                scanned.getCursorsList().stream()
                        .filter(cursor -> queue.knows(cursor.getNext()))
                        .dropWhile(cursor ->
                                start.from.isPresent() && offsetIn(cursor, start.from).isEmpty())
                        .toList();
        return RemoteQueue.inTurn(
                        cursors,
                        cursor -> {
                            Optional<Long> end = offsetIn(cursor, stop);
                            return addAll(
                                            cursor,
                                            scanned.getJobsList(),
                                            offsetIn(cursor, start.from).orElse(0L),
                                            end.orElse(Long.MAX_VALUE))
                                    .thenRun(() -> end.ifPresent(_ -> endAt(stop.get())));
                        })
                .thenRun(() -> stop.ifPresent(this::endAt));
    }

    private static Optional<Long> offsetIn(JobCursor cursor, Optional<JobPlace> place) {
        return place.filter(at -> TaskStatusAnswers.isSamePartition(at, cursor.getNext()))
                .map(JobPlace::getOffset);
    }

    private void endAt(JobPlace next) {
        if (page.getNextPageToken().isEmpty()) {
            page.setNextPageToken(Place.token(next));
        }
    }

    /** Returns whether the page takes the job at this place. Otherwise the next page does. */
    private boolean takes(JobPlace place) {
        if (page.getTasksCount() >= size) {
            endAt(place);
        }
        return page.getNextPageToken().isEmpty();
    }

    /** Adds the jobs of a partition between two offsets. */
    private CompletableFuture<?> addAll(
            JobCursor cursor, List<JobState> known, long from, long until) {
        long firstLetter = cursor.hasRedriveOffset() ? cursor.getRedriveOffset() : Long.MAX_VALUE;
        boolean wantsUnread =
                states.contains(TaskState.TASK_STATE_UNREAD)
                        || states.contains(TaskState.TASK_STATE_DELAYED);
        long logFrom =
                Math.clamp(wantsUnread ? cursor.getNext().getOffset() : firstLetter, from, until);
        long logUntil =
                Math.clamp(
                        states.contains(TaskState.TASK_STATE_DEAD) ? until : firstLetter,
                        logFrom,
                        until);
        return addKnown(cursor, known, from, logFrom)
                .thenCompose(_ -> read(cursor, logFrom, logUntil))
                .thenCompose(_ -> addKnown(cursor, known, logUntil, until));
    }

    private CompletableFuture<?> addKnown(
            JobCursor cursor, List<JobState> known, long from, long until) {
        return RemoteQueue.inTurn(
                known.stream()
                        .filter(job ->
                                offsetIn(cursor, Optional.of(job.getPlace()))
                                        .filter(offset -> offset >= from && offset < until)
                                        .isPresent())
                        .toList(),
                this::add);
    }

    private CompletableFuture<ListTasksResponse.Builder> add(JobState job) {
        if (!takes(job.getPlace())) {
            return completedFuture(page);
        }
        CompletableFuture<Optional<ConsumedRecord>> letter =
                queue.isLetter(job.getPlace())
                        ? queue.recordAt(job.getPlace(), false)
                        : completedFuture(Optional.empty());
        return letter.thenApply(record -> page.addTasks(queue.describe(job, record)));
    }

    /** Adds jobs from the log, also those behind an open transaction, until the page is full. */
    private CompletableFuture<Void> read(JobCursor cursor, long first, long until) {
        if (first >= until || !page.getNextPageToken().isEmpty()) {
            return completedFuture(null);
        }
        JobPlace from = cursor.getNext().toBuilder().setOffset(first).build();
        return queue.readToTheEnd(from, MAX_JOBS)
                .thenCompose(read -> {
                    if (read.getNext().getOffset() <= first || !takes(from)) {
                        return completedFuture(null);
                    }
                    if (readBytes >= RemoteQueue.SEARCHED_BYTES) {
                        endAt(from);
                        return completedFuture(null);
                    }
                    readBytes += read.getSerializedSize();
                    List<ConsumedRecord> records =
                            read.getRecordsList().stream()
                                    .filter(record -> record.getOffset() < until)
                                    .toList();
                    return queue.take(
                                    records.stream()
                                            .map(record -> RemoteQueue.stepAt(from, record))
                                            .toList(),
                                    true)
                            .thenCompose(found -> {
                                addRead(found, records);
                                return read(cursor, read.getNext().getOffset(), until);
                            });
                });
    }

    private void addRead(List<JobState> jobs, List<ConsumedRecord> records) {
        for (int i = 0; i < jobs.size(); i++) {
            TaskDescription job = queue.describe(jobs.get(i), Optional.of(records.get(i)));
            if (states.contains(job.getState()) && takes(jobs.get(i).getPlace())) {
                page.addTasks(job);
            }
        }
    }
}
