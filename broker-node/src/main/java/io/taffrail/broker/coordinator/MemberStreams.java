// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.broker.coordinator.GroupAccess.MemberLink;
import io.taffrail.broker.coordinator.GroupMemory.Lease;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.MemberMessage;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Streams of the members of one coordinator. Turns their requests into events, and the
 * coordinator's messages into responses. Belongs to the coordinators' thread, except for {@link
 * #join} and its links.
 */
final class MemberStreams {
    /** Receiver of the events. */
    interface Events {
        /** Returns why an event that a client has caused is not accepted. */
        Optional<LogFailure> refusalOf(CoordinatorEvent event);

        void add(WaitingEvent event);
    }

    private final int partition;
    private final CoordinatorEnvironment environment;
    private final Events events;
    private final AtomicLong lastStream = new AtomicLong();
    private final Map<Long, MemberStream> streams = new HashMap<>();

    /** Streams whose answer to a heartbeat waits for a decision. A second one would add nothing. */
    private final Set<Long> answered = ConcurrentHashMap.newKeySet();

    MemberStreams(int partition, CoordinatorEnvironment environment, Events events) {
        this.partition = partition;
        this.environment = environment;
        this.events = events;
    }

    /**
     * Connects a member.
     *
     * @param first request whose {@code open} has the member's id
     */
    MemberLink join(JoinRequest first, MemberClient caller, MemberStream stream) {
        Link link = new Link(lastStream.incrementAndGet(), stream);
        Optional<Lease> lease = admit(first);
        if (lease.isEmpty()) {
            stream.end(StatusTranslator.toStatus(environment.memory().busy()));
            return link;
        }
        CoordinatorEvent.Opened opened =
                new CoordinatorEvent.Opened(
                        link.number,
                        first.getOpen().getGroupId(),
                        first.getOpen().getMemberId(),
                        GroupTranslator.toModel(first.getOpen(), caller),
                        GroupTranslator.toModels(first.getOpen().getOwnedList()));
        environment.run(() -> open(opened, stream, lease.get()));
        if (first.getReleasedCount() > 0 || first.getLeave()) {
            link.pass(first, Optional.empty()); // the same lease covers it
        }
        return link;
    }

    private Optional<Lease> admit(JoinRequest request) {
        return environment.memory().admit(partition, RequestSizes.of(request));
    }

    private void open(CoordinatorEvent.Opened opened, MemberStream stream, Lease lease) {
        Optional<LogFailure> refusal = events.refusalOf(opened);
        if (refusal.isPresent()) {
            lease.end();
            stream.end(StatusTranslator.toStatus(refusal.get()));
            return;
        }
        streams.put(opened.stream(), stream);
        events.add(new WaitingEvent(opened, Optional.empty(), Optional.of(lease)));
    }

    private final class Link implements MemberLink {
        private final long number;
        private final MemberStream stream;
        private volatile boolean dropped;

        Link(long number, MemberStream stream) {
            this.number = number;
            this.stream = stream;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void send(JoinRequest request) {
            if (dropped) {
                return;
            }
            if (request.getReleasedCount() == 0 && !request.getLeave()) {
                if (answered.add(number)) {
                    pass(request, Optional.empty());
                }
                return;
            }
            Optional<Lease> lease = admit(request);
            if (lease.isPresent()) {
                pass(request, lease);
                return;
            }
            dropped = true; // the member repeats its releases on its next stream
            LogFailure why =
                    LogFailure.of(LogError.RECONNECT, environment.memory().busy().message());
            stream.end(StatusTranslator.toStatus(why));
            report(new CoordinatorEvent.Ended(number, true));
        }

        private void pass(JoinRequest request, Optional<Lease> lease) {
            CoordinatorEvent heard =
                    new CoordinatorEvent.Heard(
                            number,
                            GroupTranslator.toModels(request.getReleasedList()),
                            request.getLeave());
            environment.run(() -> {
                if (streams.containsKey(number)) {
                    events.add(new WaitingEvent(heard, Optional.empty(), lease));
                } else { // refused or ended
                    answered.remove(number);
                    lease.ifPresent(Lease::end);
                }
            });
        }

        @Override
        public void disconnect() {
            end(new CoordinatorEvent.Ended(number, false));
        }

        @Override
        public void abandon() {
            end(new CoordinatorEvent.Ended(number, true));
        }

        @Override
        public void dismiss() {
            end(new CoordinatorEvent.Dismissed(number));
        }

        private void end(CoordinatorEvent how) {
            stream.close();
            report(how);
        }

        private void report(CoordinatorEvent how) {
            environment.run(() -> {
                if (streams.remove(number) != null) {
                    add(how);
                }
            });
        }
    }

    private void add(CoordinatorEvent event) {
        events.add(new WaitingEvent(event, Optional.empty(), Optional.empty()));
    }

    /** Called when a request of this stream has been decided. */
    void onDecided(long stream) {
        answered.remove(stream);
    }

    void heartbeat(long stream) {
        Optional.ofNullable(streams.get(stream)).ifPresent(MemberStream::heartbeat);
    }

    void send(MemberMessage message) {
        if (message instanceof MemberMessage.Changed changed) {
            Optional.ofNullable(streams.get(changed.stream()))
                    .ifPresent(stream ->
                            stream.send(
                                    GroupTranslator.toProto(
                                            changed, environment.timeouts().sessionMs())));
        } else if (message instanceof MemberMessage.End end) {
            Status why =
                    end.why().map(StatusTranslator::toStatus).orElseGet(Status::getDefaultInstance);
            Optional.ofNullable(streams.remove(end.stream())).ifPresent(stream -> stream.end(why));
        }
    }

    /** Ends all streams, whose members may still run. */
    void sendAway(LogFailure why) {
        for (Map.Entry<Long, MemberStream> stream : List.copyOf(streams.entrySet())) {
            streams.remove(stream.getKey());
            stream.getValue().end(StatusTranslator.toStatus(why));
            add(new CoordinatorEvent.Ended(stream.getKey(), true));
        }
    }

    /** Ends all streams, because the coordinator has ended. */
    void end(LogFailure why) {
        streams.values().forEach(stream -> stream.end(StatusTranslator.toStatus(why)));
        streams.clear();
    }
}
