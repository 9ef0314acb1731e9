// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static io.taffrail.broker.coordinator.decide.GroupDriver.GROUP;
import static io.taffrail.broker.coordinator.decide.GroupDriver.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.LeaseReport;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Compares the coordinator with a model of leases and rewinds (G8, G19), in random histories with
 * competing holders, late requests, silence and new coordinators.
 */
class LeaseHistoryTest {
    private static final int STEPS = 150;
    private static final int LEASE_MS = 6_000;
    private static final LeaseReport REPORT = new LeaseReport("consumer", false, 0, List.of());

    @Property(tries = 50)
    void onlyThePresentHolderMovesThePosition(@ForAll long seed) {
        History history = new History(new Random(seed));
        history.take("a");
        for (int step = 0; step < STEPS; step++) {
            history.step();
        }
    }

    private record Lease(String holder, long number) {
        static final Lease NONE = new Lease("", 0);
    }

    private static final class History {
        private final Random random;
        private final GroupDriver group = new GroupDriver();
        private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);
        private final List<Lease> granted = new ArrayList<>(); // newest first
        private Lease present = Lease.NONE;
        private long renewedMs;
        private Optional<Long> position = Optional.empty();

        History(Random random) {
            this.random = random;
        }

        void step() {
            Lease recent = granted.get(random.nextInt(Math.min(2, granted.size())));
            switch (random.nextInt(9)) {
                case 0 -> take(random.nextBoolean() ? "a" : "b");
                case 1 -> renew(recent);
                case 2 -> release(recent);
                case 3 -> replaceCoordinator();
                case 4, 5 -> pass(1_000L * random.nextInt(6));
                case 6 -> commit(Lease.NONE);
                default -> commit(recent);
            }
            assertThat(
                            group.state
                                    .table()
                                    .claim(GROUP, orders)
                                    .map(claim -> claim.position().offset()))
                    .isEqualTo(position);
        }

        private CoordinatorReply ask(Lease lease, boolean releases) {
            return group.ask(
                    new CoordinatorEvent.Lease(
                            GROUP, lease.holder(), lease.number(), releases, REPORT));
        }

        private static LogError error(CoordinatorReply reply) {
            return ((CoordinatorReply.Refused) reply).failure().error();
        }

        void take(String holder) {
            CoordinatorReply reply = ask(new Lease(holder, 0), false);
            if (!present.equals(Lease.NONE) && !present.holder().equals(holder)) {
                assertThat(error(reply)).isEqualTo(LogError.MEMBER_EXISTS);
                return;
            }
            present = new Lease(holder, ((CoordinatorReply.Leased) reply).number());
            assertThat(granted).allMatch(earlier -> earlier.number() < present.number());
            granted.add(0, present);
            renewedMs = group.nowMs;
        }

        private void renew(Lease lease) {
            CoordinatorReply reply = ask(lease, false);
            if (lease.equals(present)) {
                assertThat(reply).isEqualTo(new CoordinatorReply.Leased(lease.number(), LEASE_MS));
                renewedMs = group.nowMs;
            } else {
                assertThat(error(reply)).isEqualTo(LogError.GRANT_LOST);
            }
        }

        private void release(Lease lease) {
            assertThat(ask(lease, true)).isEqualTo(CoordinatorReply.Leased.NONE);
            if (lease.equals(present)) {
                present = Lease.NONE;
            }
        }

        private void replaceCoordinator() {
            if (random.nextBoolean()) {
                group.failOver();
            } else {
                group.beginAgain();
            }
            renewedMs = group.nowMs;
        }

        private void pass(long ms) {
            group.pass(ms);
            if (group.nowMs - renewedMs >= LEASE_MS) {
                present = Lease.NONE;
            }
        }

        private void commit(Lease lease) {
            long offset = random.nextInt(100);
            boolean rewinds = random.nextBoolean();
            List<GroupPartitionPosition> positions =
                    List.of(new GroupPartitionPosition("orders", orders, 0, at(offset), ""));
            CoordinatorReply reply =
                    group.ask(
                            new CoordinatorEvent.Commit(
                                    GROUP, positions, Optional.empty(), rewinds, lease.number()));
            Optional<LogError> error =
                    ((CoordinatorReply.Committed) reply).results().get(0).map(LogFailure::error);
            if (lease.equals(present)) {
                assertThat(error).isEmpty();
                position = Optional.of(rewinds ? offset : Math.max(offset, position.orElse(0L)));
            } else {
                assertThat(error)
                        .contains(
                                lease.equals(Lease.NONE)
                                        ? LogError.GROUP_NOT_EMPTY
                                        : LogError.GRANT_LOST);
            }
        }
    }
}
