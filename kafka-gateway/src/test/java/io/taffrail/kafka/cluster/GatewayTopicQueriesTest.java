// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.model.cluster.FeatureLevel;
import org.junit.jupiter.api.Test;

class GatewayTopicQueriesTest {
    @Test
    void theGatewayServesOnlyAClusterThatNeedsNoMigration() {
        WatchTopicsResponse old = WatchTopicsResponse.newBuilder().setFeatureLevel(4).build();
        WatchTopicsResponse served = old.toBuilder().setFeatureLevel(FeatureLevel.SERVED).build();

        assertThat(GatewayTopicQueries.ofSupportedCluster(served)).isCompletedWithValue(served);
        assertThatThrownBy(GatewayTopicQueries.ofSupportedCluster(old)::join)
                .hasMessageContaining("needs a cluster of version 1.1");
    }
}
