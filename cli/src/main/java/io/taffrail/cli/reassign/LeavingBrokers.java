// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.DirectoryDescription;
import io.taffrail.client.admin.ReassignmentStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Questions about decommissionings. They accompany a change, so a failure counts as "none". */
final class LeavingBrokers {
    private LeavingBrokers() {}

    /** Returns whether the cluster says that a broker is not being decommissioned. */
    static boolean stays(Admin admin, int brokerId) {
        return brokers(admin).stream()
                .anyMatch(each -> each.brokerId() == brokerId && !each.decommissioning());
    }

    /**
     * Returns the brokers that are being decommissioned, and from which these moves take replicas.
     */
    static List<Integer> behind(Admin admin, List<ReassignmentStatus> moves) {
        return brokers(admin).stream()
                .filter(BrokerSummary::decommissioning)
                .map(BrokerSummary::brokerId)
                .filter(id -> countOff(id, moves) > 0)
                .toList();
    }

    /**
     * Returns the disks of a leaving broker, and of those that can take its replicas, if they run.
     */
    static Map<Integer, DirectoryDescription> disks(Admin admin, int leaving) {
        Map<Integer, DirectoryDescription> disks = new TreeMap<>();
        try {
            for (BrokerSummary broker : brokers(admin)) {
                int id = broker.brokerId();
                boolean takesPart =
                        id == leaving || !(broker.decommissioning() || broker.readOnly());
                if (takesPart && broker.state() == BrokerSummary.State.ACTIVE) {
                    TaffrailClient.await(admin.describeBroker(id)).directories().stream()
                            .findFirst()
                            .ifPresent(disk -> disks.put(id, disk));
                }
            }
            return disks;
        } catch (TaffrailException e) {
            return Map.of();
        }
    }

    static long movesOff(Admin admin, int brokerId) {
        try {
            return countOff(brokerId, TaffrailClient.await(admin.listReassignments("")));
        } catch (TaffrailException e) {
            return 0;
        }
    }

    private static long countOff(int brokerId, List<ReassignmentStatus> moves) {
        return moves.stream().filter(move -> move.removingBrokerIds().contains(brokerId)).count();
    }

    private static List<BrokerSummary> brokers(Admin admin) {
        try {
            return TaffrailClient.await(admin.describeCluster()).brokers();
        } catch (TaffrailException e) {
            return List.of();
        }
    }
}
