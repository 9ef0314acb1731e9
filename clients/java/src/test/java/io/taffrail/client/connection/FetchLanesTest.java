// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FetchLanesTest {
    @Test
    void consumersThatComeAndGoNeverShareALaneWithOneThatStays() {
        FetchLanes lanes = new FetchLanes();
        Traffic staying = lanes.enter();
        for (int i = 0; i < 10; i++) {
            Traffic passing = lanes.enter();
            assertThat(passing).isNotEqualTo(staying);
            lanes.leave(passing);
        }
    }
}
