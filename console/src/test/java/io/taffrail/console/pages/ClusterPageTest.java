// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.ClusterHealth;
import io.taffrail.client.admin.HealthProblem;
import io.taffrail.client.admin.HealthVerdict;
import io.taffrail.console.live.TopicThroughput;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.HttpParameters;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Tests that the page of the cluster shows possible losses, in the part that it refreshes. */
class ClusterPageTest {
    private static final HttpParameters QUERY = new HttpParameters(Map.of());
    private static final ClusterDescription CLUSTER =
            new ClusterDescription(
                    "c",
                    new MetadataVersion(1, 1),
                    OptionalInt.of(0),
                    List.of(0),
                    4,
                    4,
                    List.of(),
                    new ClusterHealth(1, 1, 0, 0, 0, 0, 0, 0));
    private static final HealthProblem LOSS =
            new HealthProblem(
                    "1 partition may have lost acknowledged records (<x>-0)", "run accept-loss");
    private static final HealthProblem TORN_TAIL =
            new HealthProblem("1 partition dropped an unfinished write (<x>-1)", "end this notice");

    private static String page(HealthVerdict verdict) {
        return ConsoleTemplates.render(
                "cluster",
                Map.of(
                        "frame",
                        new ConsolePageFrame(
                                "/",
                                "/",
                                "",
                                new ConsolePageSettings("test", true, TopicTypes.NONE),
                                Optional::empty),
                        "query",
                        QUERY,
                        "cluster",
                        CLUSTER,
                        "health",
                        new PageSection<>(Optional.of(verdict), ""),
                        "quorum",
                        new PageSection<>(Optional.empty(), ""),
                        "brokers",
                        List.of(),
                        "throughput",
                        new TopicThroughput(),
                        "map",
                        ConsoleListPage.of(List.of(), QUERY, 10)));
    }

    private static String health(List<HealthProblem> problems, List<HealthProblem> notices) {
        String page = page(new HealthVerdict(CLUSTER, problems, notices, Optional.empty()));
        int start = page.indexOf("<section id=\"health\"");
        return page.substring(start, page.indexOf("</section>", start));
    }

    @Test
    void aPossibleLossStandsBesideNotHealthy() {
        assertThat(health(List.of(LOSS), List.of(TORN_TAIL)))
                .contains(
                        "Not healthy",
                        "may have lost acknowledged records (&lt;x&gt;-0)",
                        "Run accept-loss",
                        "dropped an unfinished write")
                .doesNotContain(">Healthy<", "<x>");
    }

    @Test
    void aHealthyClusterShowsItsNotices() {
        assertThat(health(List.of(), List.of(TORN_TAIL)))
                .contains(">Healthy<", "unfinished write (&lt;x&gt;-1)", "End this notice");
        assertThat(health(List.of(), List.of())).doesNotContain("note warn");
    }

    @Test
    void theAgeOfTheNewestBackupStandsThereIfThereIsOne() {
        Optional<Instant> time = Optional.of(Instant.now().minus(Duration.ofHours(3)));

        assertThat(page(new HealthVerdict(CLUSTER, List.of(), List.of(), time)))
                .containsPattern("(?s)Age of the newest backup.{0,80}3 ?h");
        assertThat(page(new HealthVerdict(CLUSTER, List.of(), List.of(), Optional.empty())))
                .doesNotContain("newest backup");
    }
}
