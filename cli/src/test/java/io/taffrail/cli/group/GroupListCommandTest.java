// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.GroupKind;
import io.taffrail.client.admin.GroupLag;
import io.taffrail.client.admin.GroupState;
import io.taffrail.client.admin.GroupSummary;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupListCommandTest {
    @ParameterizedTest
    @CsvSource({"0, '[3, 0, 0, 0.0s]'", "1, '[3, 1, >=0, >=0.0s]'", "3, '[3, 3, ?, ?]'"})
    void aLagThatLacksPartitionsIsMarked(int unknown, String cells) {
        GroupSummary group =
                new GroupSummary("billing", GroupKind.CONSUMER, GroupState.EMPTY, 0, "", "");

        assertThat(GroupListCommand.cells(new GroupLag(group, 0, Duration.ZERO, 3, unknown)))
                .hasToString(cells);
    }
}
