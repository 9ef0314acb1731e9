// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.ReassignmentStatus;
import java.util.List;

/**
 * Asks the cluster which brokers are being decommissioned, and which reassignments take replicas
 * from them. The answers only accompany another change, so a failed call counts as "none".
 */
final class DecommissionQueries {
    private DecommissionQueries() {}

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
