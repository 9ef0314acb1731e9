// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.routing;

import io.taffrail.api.v1.JoinRequest;
import io.taffrail.broker.coordinator.GroupAccess.MemberLink;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stands in for a group member's link to its coordinator while that coordinator is still being
 * looked for. It keeps the member's calls, and passes them on in order once the coordinator is
 * found. Thread-safe.
 */
final class BufferingMemberLink implements MemberLink {
    private final List<Consumer<MemberLink>> waiting = new ArrayList<>();
    private Optional<MemberLink> coordinator = Optional.empty();
    private boolean over;

    /** Connects the link with the coordinator, which gets all calls until now. */
    synchronized void connect(MemberLink found) {
        coordinator = Optional.of(found);
        waiting.forEach(call -> call.accept(found));
        waiting.clear();
    }

    /** Returns whether the client has gone, so that the coordinator need not know it. */
    synchronized boolean isOver() {
        return over;
    }

    @Override
    public synchronized boolean isReady() {
        return coordinator.filter(MemberLink::isReady).isPresent();
    }

    @Override
    public void send(JoinRequest request) {
        pass(link -> link.send(request));
    }

    @Override
    public synchronized void disconnect() {
        over = true;
        pass(MemberLink::disconnect);
    }

    @Override
    public synchronized void abandon() {
        over = true;
        pass(MemberLink::abandon);
    }

    @Override
    public synchronized void dismiss() {
        over = true;
        pass(MemberLink::dismiss);
    }

    private synchronized void pass(Consumer<MemberLink> call) {
        if (coordinator.isPresent()) {
            call.accept(coordinator.get());
        } else {
            waiting.add(call);
        }
    }
}
