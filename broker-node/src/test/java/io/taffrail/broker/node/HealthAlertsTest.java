// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.broker.admin.health.ClusterHealthVerdict;
import io.taffrail.broker.testing.SampleCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Everything that health can name has a metric, and a tested alert with a runbook. MonitoringIT
 * checks that the alerts' metrics and sections of the manual exist.
 */
class HealthAlertsTest {
    private static final Path MONITORING = Path.of("../deploy/monitoring");
    private static final Pattern KINDS =
            Pattern.compile("taffrail_health_findings\\{kind=~?\"([^\"]*)\"");

    /**
     * Kinds whose alert uses a metric of its own. An alert must select each other kind by its
     * label.
     */
    private static final Map<HealthKind, String> OWN_METRICS =
            Map.ofEntries(
                    Map.entry(HealthKind.NO_ACTIVE_CONTROLLER, "taffrail_controller_active"),
                    Map.entry(HealthKind.BROKER_FENCED, "taffrail_controller_brokers_fenced"),
                    Map.entry(
                            HealthKind.BROKER_OUT_OF_SYNC,
                            "taffrail_controller_partitions_under_replicated"),
                    Map.entry(HealthKind.DISK_MISSING, "taffrail_node_ready"),
                    Map.entry(HealthKind.DISK_FAILING, "taffrail_disk_writable"),
                    Map.entry(HealthKind.DISK_FULL, "taffrail_disk_writable"),
                    Map.entry(
                            HealthKind.PARTITIONS_OFFLINE,
                            "taffrail_controller_partitions_offline"),
                    Map.entry(
                            HealthKind.PARTITIONS_UNDER_MIN_ISR,
                            "taffrail_controller_partitions_under_min_isr"),
                    Map.entry(
                            HealthKind.PARTITIONS_UNDER_REPLICATED,
                            "taffrail_controller_partitions_under_replicated"),
                    Map.entry(
                            HealthKind.PARTITIONS_LACK_REPLICAS,
                            "taffrail_controller_partitions_lacking_replicas"),
                    Map.entry(
                            HealthKind.PARTITIONS_CONTRADICTED,
                            "taffrail_controller_partitions_contradicted"),
                    Map.entry(
                            HealthKind.POSSIBLE_LOSS,
                            "taffrail_controller_partitions_possible_loss"),
                    Map.entry(HealthKind.DAMAGE_FOUND, "taffrail_replicas_recently_damaged"),
                    Map.entry(HealthKind.JOURNAL_NOT_IN_USE, "taffrail_journal_state"),
                    Map.entry(HealthKind.COMPACTION_FAILING, "taffrail_compaction_failing_logs"),
                    Map.entry(
                            HealthKind.CLIENT_CERTIFICATES_EXPIRING,
                            "taffrail_tls_client_certificates_expiring"),
                    Map.entry(
                            HealthKind.SECURITY_RELOAD_FAILING, "taffrail_security_reload_failing"),
                    Map.entry(
                            HealthKind.CERTIFICATE_EXPIRING,
                            "taffrail_tls_certificate_expiry_seconds"),
                    Map.entry(HealthKind.HOST_NOT_CERTIFIED, "taffrail_tls_uncertified_hosts"),
                    Map.entry(HealthKind.QUEUE_HELD_UP, "taffrail_queue_held_up"),
                    Map.entry(HealthKind.TOPIC_HELD_BACK, "taffrail_queue_retention_used_ratio"),
                    Map.entry(HealthKind.TIER_STORE_FAILING, "taffrail_tier_store_available"),
                    Map.entry(HealthKind.TIER_UPLOADS_BEHIND, "taffrail_tier_upload_lag_seconds"),
                    Map.entry(
                            HealthKind.KAFKA_BATCH_UNREADABLE,
                            "taffrail_kafka_unreadable_partitions"));

    @ParameterizedTest
    @EnumSource
    void eachKindHasATestedAlertWithARunbook(HealthKind kind) throws IOException {
        String tests = Files.readString(MONITORING.resolve("alerts-test.yml"));
        List<String> rules =
                Stream.of(alerts().split("- alert: ", -1))
                        .skip(1)
                        .filter(rule -> firesFor(kind, rule))
                        .toList();

        assertThat(rules).as("alerts for %s", kind).isNotEmpty();
        for (String rule : rules) {
            assertThat(rule).contains("runbook: ", "manual: docs/operate/alerts.md#");
            assertThat(tests).contains(rule.lines().findFirst().orElseThrow());
        }
        assertThat(tests).contains(OWN_METRICS.getOrDefault(kind, "kind=\"" + kind.label() + "\""));
    }

    @Test
    void alertsSelectOnlyKindsThatExist() throws IOException {
        assertThat(selectedKinds(alerts()))
                .isSubsetOf(Stream.of(HealthKind.values()).map(HealthKind::label).toList());
    }

    @ParameterizedTest
    @EnumSource
    void metricCountsTheProblemsAndNoticesOfEachKind(HealthKind kind) {
        HealthProblem found = kind.problem("summary", "advice");

        assertThat(series(HealthVerdict.newBuilder().addProblems(found).addNotices(found).build()))
                .isEqualTo(Map.of(kind.label(), 2.0));
    }

    @Test
    void metricHasWhatOnlyTheActiveControllerKnows() {
        DescribeQuorumResponse.Builder quorum =
                DescribeQuorumResponse.newBuilder()
                        .addMissingDiskBrokerIds(1)
                        .addStuckDecommissions(
                                HealthKind.DECOMMISSION_STUCK.problem("summary", "advice"));
        quorum.addSharedNodeIdsBuilder().setNodeId(2);
        quorum.addPeersBuilder().setNodeId(1);
        quorum.addPeersBuilder().setNodeId(2).getSinceLastContactBuilder().setSeconds(60);

        assertThat(
                        series(
                                ClusterHealthVerdict.ofController(
                                        SampleCluster.withBrokers(1, 2), quorum.build())))
                .containsKeys(
                        "disk_missing",
                        "decommission_stuck",
                        "shared_node_id",
                        "controller_silent",
                        "two_controllers")
                .doesNotContainKeys("no_active_controller", "no_brokers");
    }

    @Test
    void noCodeBuildsAProblemWithoutAKind() throws IOException {
        Pattern builder = Pattern.compile("HealthProblem\\s*\\.newBuilder|\\.setAdvice\\(");
        List<String> builders = new ArrayList<>();
        for (String module :
                List.of(
                        "grpc-api",
                        "tier-store",
                        "ratis-controller",
                        "broker-node",
                        "kafka-gateway")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (builder.matcher(Files.readString(file)).find()) {
                        builders.add(file.getFileName().toString());
                    }
                }
            }
        }
        assertThat(builders).containsExactly("HealthKind.java");
    }

    @Test
    void noRuleIsThereTwice() throws IOException {
        assertThat(
                        Stream.of(alerts().split("- alert: ", -1))
                                .map(rule -> rule.split("labels:", -1)[0]))
                .doesNotHaveDuplicates();
    }

    private static String alerts() throws IOException {
        return Files.readString(MONITORING.resolve("alerts.yml"));
    }

    private static boolean firesFor(HealthKind kind, String rule) {
        String query = rule.substring(rule.indexOf("expr:"), rule.indexOf("labels:"));
        return OWN_METRICS.containsKey(kind)
                ? query.contains(OWN_METRICS.get(kind))
                : selectedKinds(query).contains(kind.label());
    }

    private static List<String> selectedKinds(String text) {
        return KINDS.matcher(text)
                .results()
                .flatMap(found -> Stream.of(found.group(1).split("\\|", -1)))
                .toList();
    }

    /** Returns the values above 0, by kind. */
    private static Map<String, Double> series(HealthVerdict verdict) {
        return new HealthMetrics(List.of(() -> verdict))
                .collect().getDataPoints().stream()
                        .filter(point -> point.getValue() > 0)
                        .collect(
                                Collectors.toMap(
                                        point -> point.getLabels().get("kind"),
                                        point -> point.getValue()));
    }
}
