// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FetchConnectionBalancerTest {
    @Test
    void consumersThatComeAndGoNeverShareALaneWithOneThatStays() {
        FetchConnectionBalancer lanes = new FetchConnectionBalancer();
        ConnectionPurpose staying = lanes.enter();
        for (int i = 0; i < 10; i++) {
            ConnectionPurpose passing = lanes.enter();
            assertThat(passing).isNotEqualTo(staying);
            lanes.leave(passing);
        }
    }
}
