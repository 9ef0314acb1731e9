// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.ListTopicsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.WatchClusterRequest;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.broker.testing.ApiFixture;
import io.taffrail.model.cluster.MetadataImage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class NoMetadataTest {
    private static final String REFUSAL = "has not read the cluster's metadata";

    @Test
    void aBrokerWithoutMetadataDescribesNoEmptyCluster() throws Exception {
        ApiFixture api = new ApiFixture(MetadataImage.EMPTY);
        try {
            var admin = AdminServiceGrpc.newBlockingStub(api.channel());
            var log = LogServiceGrpc.newBlockingStub(api.channel());
            var orders = WatchTopicsRequest.newBuilder().addTopics("orders").build();

            assertThatThrownBy(() -> admin.listTopics(ListTopicsRequest.getDefaultInstance()))
                    .hasMessageContaining(REFUSAL);
            assertThatThrownBy(admin.watchCluster(WatchClusterRequest.getDefaultInstance())::next)
                    .hasMessageContaining(REFUSAL);
            assertThatThrownBy(log.watchTopics(orders)::next).hasMessageContaining(REFUSAL);
        } finally {
            api.close();
        }
    }
}
