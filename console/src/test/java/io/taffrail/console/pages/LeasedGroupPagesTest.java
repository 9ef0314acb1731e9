// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupKind;
import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.GroupMember;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupState;
import io.taffrail.client.admin.GroupSummary;
import io.taffrail.console.live.LagTrends;
import io.taffrail.console.values.TopicTypes;
import io.taffrail.console.web.HttpParameters;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that pages name the holder of a leased group, and show its texts as text. */
class LeasedGroupPagesTest {
    private static final HttpParameters QUERY = new HttpParameters(Map.of());
    private static final GroupSummary LEASED =
            new GroupSummary(
                    "billing", GroupKind.LEASED, GroupState.STABLE, 1, "\"><x>gateway", "<x>\n");

    private static String render(String page, Map<String, Object> content) {
        Map<String, Object> all = new HashMap<>(content);
        all.putAll(
                Map.of(
                        "frame",
                        new ConsolePageFrame(
                                "/",
                                "/" + page,
                                "",
                                new ConsolePageSettings("test", true, TopicTypes.NONE),
                                Optional::empty),
                        "query",
                        QUERY,
                        "trends",
                        new LagTrends()));
        return ConsoleTemplates.render(page, all);
    }

    @Test
    void theListMarksOnlyLeasedGroups() {
        List<GroupLag> groups =
                Stream.of(
                                LEASED,
                                new GroupSummary(
                                        "audit", GroupKind.CONSUMER, GroupState.EMPTY, 0, "", ""))
                        .map(group -> new GroupLag(group, 0, Duration.ZERO, 0, 0))
                        .toList();

        assertThat(render("groups", Map.of("groups", GroupPages.page(groups, QUERY))))
                .containsOnlyOnce(">leased<")
                .contains("gateway")
                .doesNotContain("<x>");
    }

    @Test
    void thePageShowsNoOffsetBeforeTheFirstCommit() {
        GroupProgress uncommitted =
                new GroupProgress(
                        PartitionRef.of("orders", 3),
                        0,
                        OptionalInt.empty(),
                        "",
                        "<x>m",
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false);
        GroupDescription group =
                new GroupDescription(
                        LEASED,
                        List.of(new GroupMember("<x>m", "<x>", "<x>", true)),
                        List.of(uncommitted),
                        List.of());

        assertThat(
                        render(
                                "group",
                                Map.of(
                                        "view",
                                        new GroupPageSummary(group),
                                        "partitions",
                                        ConsoleListPage.of(group.partitions(), QUERY, 10))))
                .contains("&lt;x&gt;gateway (protocol &lt;x&gt;\\n)", "orders 3")
                .doesNotContain("<x>", "offset=0");
    }
}
