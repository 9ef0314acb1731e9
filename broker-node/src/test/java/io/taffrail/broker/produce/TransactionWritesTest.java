// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.LogError;
import io.taffrail.model.cluster.MetadataImage;
import org.junit.jupiter.api.Test;

class TransactionWritesTest {

    @Test
    void aBrokerWithoutMetadataLetsTheClientRetry() {
        assertThat(TransactionWrites.refusalOfLevel(MetadataImage.EMPTY).orElseThrow().error())
                .isEqualTo(LogError.LEADER_UNKNOWN);
    }
}
