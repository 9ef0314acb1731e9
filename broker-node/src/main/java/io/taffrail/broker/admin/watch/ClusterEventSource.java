// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.watch;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.v1.ClusterEvent;
import io.taffrail.api.v1.ClusterEventKind;
import io.taffrail.api.v1.ControllerEvent;
import io.taffrail.api.v1.MetadataVersion;
import io.taffrail.api.v1.PartitionEvent;
import io.taffrail.api.v1.WatchClusterResponse;
import io.taffrail.broker.admin.requests.BrokerDescriptions;
import io.taffrail.broker.admin.requests.PartitionDescriptions;
import io.taffrail.broker.admin.requests.TopicDescriptions;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Source of the events of WatchCluster. Each round compares the newest image with the one that was
 * sent last. The events are created while the client has room for them, so a watch holds at most
 * two images.
 */
final class ClusterEventSource implements WatchStream.Source<WatchClusterResponse> {
    private static final int MAX_EVENTS = 500;

    private final ClusterView view;
    private final Set<ClusterEventKind> kinds;
    private MetadataImage sent = MetadataImage.EMPTY;
    private ControllerEvent sentController = ControllerEvent.getDefaultInstance();
    private boolean first = true;

    /**
     * Creates the source for one watch.
     *
     * @param kinds kinds of events to send; all if empty
     */
    ClusterEventSource(ClusterView view, Collection<ClusterEventKind> kinds) {
        this.view = view;
        this.kinds =
                kinds.isEmpty() ? EnumSet.allOf(ClusterEventKind.class) : EnumSet.copyOf(kinds);
    }

    @Override
    public Iterator<WatchClusterResponse> next() {
        MetadataImage now = view.image();
        ControllerEvent controller = controller(now);
        boolean initial = first;
        Stream<ClusterEvent> events =
                Stream.concat(
                        controllerEvents(controller, initial),
                        now.version().equals(sent.version()) ? Stream.empty() : events(now));
        first = false;
        sent = now;
        sentController = controller;
        return new Responses(events.iterator(), MetadataTranslator.toProto(now.version()), initial);
    }

    private ControllerEvent controller(MetadataImage now) {
        ControllerEvent.Builder event = ControllerEvent.newBuilder().setTerm(now.version().term());
        view.activeControllerId().ifPresent(event::setActiveControllerId);
        return event.build();
    }

    private Stream<ClusterEvent> controllerEvents(ControllerEvent controller, boolean initial) {
        boolean changed = initial || !controller.equals(sentController);
        return wanted(
                ClusterEventKind.CLUSTER_EVENT_KIND_CONTROLLER,
                changed
                        ? Stream.of(ClusterEvent.newBuilder().setController(controller).build())
                        : Stream.empty());
    }

    /**
     * Returns the events since the last image. Removals come first, because a new topic may have
     * the name of a deleted one.
     */
    private Stream<ClusterEvent> events(MetadataImage now) {
        ImageDiff diff = new ImageDiff(sent, now);
        return Stream.of(
                        wanted(
                                ClusterEventKind.CLUSTER_EVENT_KIND_BROKER,
                                Stream.concat(
                                        diff.removedBrokers().map(ClusterEventSource::removed),
                                        diff.changedBrokers()
                                                .map(BrokerDescriptions::summary)
                                                .map(broker ->
                                                        ClusterEvent.newBuilder()
                                                                .setBroker(broker)
                                                                .build()))),
                        wanted(
                                ClusterEventKind.CLUSTER_EVENT_KIND_TOPIC,
                                Stream.concat(
                                        diff.deletedTopics().map(ClusterEventSource::deleted),
                                        diff.changedTopics().map(ClusterEventSource::changed))),
                        wanted(
                                ClusterEventKind.CLUSTER_EVENT_KIND_PARTITION,
                                diff.changedPartitions().map(entry -> changed(entry, now))))
                .flatMap(events -> events);
    }

    private Stream<ClusterEvent> wanted(ClusterEventKind kind, Stream<ClusterEvent> events) {
        return kinds.contains(kind) ? events : Stream.empty();
    }

    private static ClusterEvent removed(int brokerId) {
        return ClusterEvent.newBuilder().setRemovedBrokerId(brokerId).build();
    }

    private static ClusterEvent deleted(TopicImage topic) {
        return ClusterEvent.newBuilder()
                .setDeletedTopic(
                        TopicDescriptions.summary(topic.topic(), topic.partitions().size()))
                .build();
    }

    private static ClusterEvent changed(TopicImage topic) {
        return ClusterEvent.newBuilder()
                .setTopic(TopicDescriptions.summary(topic.topic(), topic.partitions().size()))
                .build();
    }

    private static ClusterEvent changed(PartitionEntry partition, MetadataImage now) {
        TopicEntry topic = now.topic(partition.topicId()).orElseThrow().topic();
        return ClusterEvent.newBuilder()
                .setPartition(
                        PartitionEvent.newBuilder()
                                .setTopic(topic.name())
                                .setTopicId(topic.topicId().toString())
                                .setPartition(PartitionDescriptions.of(partition, now)))
                .build();
    }

    /**
     * Responses of limited size for the events of one round. The last response of the first round
     * is marked as initial_complete.
     */
    private static final class Responses implements Iterator<WatchClusterResponse> {
        private final Iterator<ClusterEvent> events;
        private final MetadataVersion version;
        private boolean completionDue;

        Responses(Iterator<ClusterEvent> events, MetadataVersion version, boolean initial) {
            this.events = events;
            this.version = version;
            this.completionDue = initial;
        }

        @Override
        public boolean hasNext() {
            return completionDue || events.hasNext();
        }

        @Override
        public WatchClusterResponse next() {
            WatchClusterResponse.Builder response =
                    WatchClusterResponse.newBuilder().setVersion(version);
            while (response.getEventsCount() < MAX_EVENTS && events.hasNext()) {
                response.addEvents(events.next());
            }
            if (completionDue && !events.hasNext()) {
                completionDue = false;
                response.setInitialComplete(true);
            }
            return response.build();
        }
    }
}
