// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.groups;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Member of a consumer group that speaks the protocol of Join by hand. For one thread. */
public final class TestMember implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 20;

    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final StreamObserver<JoinRequest> requests;
    private final Map<Integer, GroupPosition> owned = new TreeMap<>();

    private TestMember(Channel channel, Membership terms) {
        requests = GroupServiceGrpc.newStub(channel).join(new Answers());
        requests.onNext(JoinRequest.newBuilder().setOpen(terms).build());
    }

    public static TestMember join(Channel channel, Membership terms) {
        return new TestMember(channel, terms);
    }

    private final class Answers implements StreamObserver<JoinResponse> {
        @Override
        public void onNext(JoinResponse response) {
            received.add(response);
        }

        @Override
        public void onError(Throwable thrown) {
            received.add(thrown);
        }

        @Override
        public void onCompleted() {
            received.add(Status.OK.asRuntimeException());
        }
    }

    /** Handles messages until the member's partitions satisfy a condition. */
    public void awaitPartitions(Predicate<Map<Integer, GroupPosition>> condition)
            throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (!condition.test(owned)) {
            Object next = received.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            requireInTime(next != null, "other partitions than " + owned);
            assertThat(next).as("owned: %s", owned).isInstanceOf(JoinResponse.class);
            apply((JoinResponse) next);
        }
    }

    /** Handles the messages of all members until each owns one partition. */
    public static void awaitOnePartitionEach(List<TestMember> members) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (!members.stream().allMatch(member -> member.owned.size() == 1)) {
            requireInTime(System.nanoTime() < deadline, "each member owns one partition");
            for (TestMember member : members) {
                Object next = member.received.poll(10, TimeUnit.MILLISECONDS);
                if (next != null) {
                    assertThat(next).isInstanceOf(JoinResponse.class);
                    member.apply((JoinResponse) next);
                }
            }
        }
    }

    /** Applies a message. Releases revoked partitions at once, and answers heartbeats. */
    private void apply(JoinResponse response) {
        response.getChanges().getLostList().forEach(each -> owned.remove(each.getPartition()));
        response.getChanges().getRevokedList().forEach(each -> owned.remove(each.getPartition()));
        response.getChanges()
                .getAssignedList()
                .forEach(each -> owned.put(each.getPartition(), each));
        requests.onNext(
                JoinRequest.newBuilder()
                        .addAllReleased(response.getChanges().getRevokedList())
                        .build());
    }

    public Map<Integer, GroupPosition> owned() {
        return owned;
    }

    /** Leaves the group, and waits until the coordinator has ended the stream. */
    public void leave() throws InterruptedException {
        requests.onNext(JoinRequest.newBuilder().setLeave(true).build());
        assertThat(awaitEnd()).isEqualTo(Status.Code.OK);
    }

    /** Closes the request stream without leaving. Returns the status of the call. */
    Status.Code halfClose() throws InterruptedException {
        requests.onCompleted();
        return awaitEnd();
    }

    Status.Code awaitEnd() throws InterruptedException {
        return Status.fromThrowable(awaitFailure()).getCode();
    }

    /** Waits for the first answer. Returns the failure, or empty if the member has joined. */
    public Optional<Throwable> awaitRefusal() throws InterruptedException {
        Object first = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        requireInTime(first != null, "the first answer");
        if (first instanceof Throwable thrown) {
            return Optional.of(thrown);
        }
        apply((JoinResponse) first);
        return Optional.empty();
    }

    /** Waits for the end of the stream, and returns its status as an exception. */
    public Throwable awaitFailure() throws InterruptedException {
        while (true) {
            Object next = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            requireInTime(next != null, "the end of the stream");
            if (next instanceof Throwable thrown) {
                return thrown;
            }
            apply((JoinResponse) next);
        }
    }

    @Override
    public void close() {
        requests.onError(Status.CANCELLED.asRuntimeException());
    }
}
