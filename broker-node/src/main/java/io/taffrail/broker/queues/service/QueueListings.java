// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.api.v1.DescribeQueueResponse;
import io.taffrail.api.v1.ListQueuesResponse;
import io.taffrail.api.v1.QueueDescription;
import io.taffrail.broker.queues.decide.QueueCoordinatorState;
import io.taffrail.broker.transport.connection.ListPage;
import io.taffrail.model.access.NamePattern;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Builds the responses of DescribeQueue and ListQueues from the descriptions that the coordinators
 * have collected, and merges the lists of all coordinators into one page.
 */
final class QueueListings {
    private QueueListings() {}

    static QueueResponse describe(SortedMap<String, DescribeQueueResponse> all, String name) {
        return QueueResponse.newBuilder()
                .setDescribe(
                        Optional.ofNullable(all.get(name))
                                .orElseThrow(() ->
                                        StatusTranslator.toException(
                                                QueueCoordinatorState.unknown(name))))
                .build();
    }

    /**
     * Returns a coordinator's queues of a page, and one more that shows that there is another page.
     */
    static QueueResponse list(SortedMap<String, DescribeQueueResponse> all, QueueRequest request) {
        ListPage page =
                ListPage.of(request.getList().getPageSize(), request.getList().getPageToken());
        List<NamePattern> visible =
                request.getVisibleList().stream().map(AccessTranslator::toModel).toList();
        List<QueueDescription> queues =
                all.values().stream()
                        .map(DescribeQueueResponse::getQueue)
                        .filter(queue ->
                                queue.getQueue().compareTo(page.after().orElse("")) > 0
                                        && NamePattern.anyMatches(visible, queue.getQueue()))
                        .limit(page.size() + 1L)
                        .toList();
        return QueueResponse.newBuilder()
                .setList(ListQueuesResponse.newBuilder().addAllQueues(queues))
                .build();
    }

    /** Returns the page that the answers of all coordinators make. */
    static ListQueuesResponse merge(List<Optional<QueueResponse>> answers, ListPage page) {
        List<QueueDescription> queues =
                answers.stream()
                        .flatMap(Optional::stream)
                        .flatMap(answer -> answer.getList().getQueuesList().stream())
                        .sorted(Comparator.comparing(QueueDescription::getQueue))
                        .toList();
        return queues.size() <= page.size()
                ? ListQueuesResponse.newBuilder().addAllQueues(queues).build()
                : ListQueuesResponse.newBuilder()
                        .addAllQueues(queues.subList(0, page.size()))
                        .setNextPageToken(
                                ListPage.tokenAfter(queues.get(page.size() - 1).getQueue()))
                        .build();
    }
}
