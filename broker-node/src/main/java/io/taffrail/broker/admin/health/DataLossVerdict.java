// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.HealthKind;
import io.taffrail.api.HealthVerdicts;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.api.v1.LossCause;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Adds the partitions that may have lost acknowledged records to the verdict on a cluster's health,
 * with advice for each cause. This is a separate step because only a broker's metadata shows these
 * losses.
 */
final class DataLossVerdict {
    private DataLossVerdict() {}

    /** Returns the verdict of {@link HealthVerdicts}, with the losses before its problems. */
    static HealthVerdict.Builder of(
            List<PartitionLoss> losses,
            DescribeClusterResponse cluster,
            DescribeQuorumResponse quorum) {
        Map<LossCause, List<PartitionLoss>> byCause = new TreeMap<>(Comparator.reverseOrder());
        losses.forEach(
                loss -> byCause.computeIfAbsent(loss.cause(), any -> new ArrayList<>()).add(loss));
        HealthVerdict.Builder verdict = HealthVerdict.newBuilder();
        for (List<PartitionLoss> alike : byCause.values()) {
            HealthProblem text = describe(alike);
            if (alike.get(0).needsOperator()) {
                verdict.addProblems(text);
            } else {
                verdict.addNotices(text);
            }
        }
        verdict.addAllProblems(
                HealthVerdicts.of(withRepairableFaults(cluster, losses), quorum).getProblemsList());
        return verdict.setHealthy(verdict.getProblemsCount() == 0);
    }

    /**
     * Leaves out the faulty replicas for which the usual advice, to wait for the leader, is wrong.
     */
    private static DescribeClusterResponse withRepairableFaults(
            DescribeClusterResponse cluster, List<PartitionLoss> losses) {
        long blocked =
                losses.stream()
                        .filter(PartitionLoss::blocksRepair)
                        .flatMap(loss -> loss.entry().replicas().stream())
                        .filter(replica -> replica.fault().mayLackRecords())
                        .count();
        DescribeClusterResponse.Builder changed = cluster.toBuilder();
        changed.getHealthBuilder()
                .setFaultyReplicaCount(cluster.getHealth().getFaultyReplicaCount() - (int) blocked);
        return changed.build();
    }

    private static HealthProblem describe(List<PartitionLoss> alike) {
        LossCause cause = alike.get(0).cause();
        String topic = alike.get(0).topic();
        String command =
                "'taffrail cluster accept-loss %s'"
                        .formatted(
                                alike.stream().allMatch(loss -> loss.topic().equals(topic))
                                        ? "--topic " + topic
                                        : "--all");
        HealthKind kind =
                alike.get(0).needsOperator()
                        ? HealthKind.POSSIBLE_LOSS
                        : HealthKind.UNFINISHED_WRITE_DROPPED;
        return kind.problem(
                ProblemSummaries.ofPartitions(alike, state(cause), DataLossVerdict::name),
                advice(cause) + ", run " + command);
    }

    private static String name(PartitionLoss loss) {
        OptionalLong from = loss.fromOffset();
        return loss.topic()
                + "-"
                + loss.entry().partition()
                + (from.isPresent() && !loss.blocksRepair()
                        ? " from offset " + from.getAsLong()
                        : "");
    }

    private static String state(LossCause cause) {
        return switch (cause) {
            case LOSS_CAUSE_TORN_TAIL -> "dropped an unfinished write after a power failure";
            case LOSS_CAUSE_DAMAGED_LOG -> "whose last replica is damaged";
            case LOSS_CAUSE_NO_COMPLETE_REPLICA ->
                    "whose replicas may all lack acknowledged records";
            default -> "may have lost acknowledged records";
        };
    }

    private static String advice(LossCause cause) {
        String confirm = ". Let producers send the records again, if they can. To confirm the loss";
        String others = ". Start the brokers of all replicas first. To continue without ";
        return switch (cause) {
            case LOSS_CAUSE_TORN_TAIL ->
                    "no acknowledged record is lost, unless the disk also changed stored bytes. To end this notice";
            case LOSS_CAUSE_DAMAGED_LOG ->
                    "readers stop at the damage, and writes may fail. Damage below the log start costs no record, but must be removed too"
                            + others
                            + "the damaged records";
            case LOSS_CAUSE_NO_COMPLETE_REPLICA ->
                    "no leader is elected" + others + "the missing records";
            case LOSS_CAUSE_FAILED_DISK ->
                    "the last replica's disk failed, with flush=os" + confirm;
            case LOSS_CAUSE_SHORT_LOG ->
                    "the last replica lost bytes of its log or journal" + confirm;
            default -> "a replica was elected that was not known to be complete" + confirm;
        };
    }
}
