// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RecentBatchesTest {
    @Test
    void noListChangesWhenItOrAnEarlierOneIsContinued() {
        Random random = new Random(1);
        List<List<SequencedBatch>> lists = new ArrayList<>(List.of(List.of()));
        List<List<SequencedBatch>> copies = new ArrayList<>(lists);
        for (int offset = 0; offset < 1_000; offset++) {
            int index = Math.max(0, lists.size() - (random.nextInt(5) == 0 ? 2 : 1));
            List<SequencedBatch> before = copies.get(index);
            int kept = Math.min(before.size(), ProducerState.REMEMBERED_BATCHES - 1);
            List<SequencedBatch> copy =
                    new ArrayList<>(before.subList(before.size() - kept, before.size()));
            copy.add(batchAt(offset));
            copies.add(copy);
            lists.add(RecentBatches.following(lists.get(index), kept, batchAt(offset)));
        }

        assertThat(lists).isEqualTo(copies);
    }

    private static SequencedBatch batchAt(long offset) {
        ByteBuffer header =
                ByteBuffer.allocate(RecordBatchLayout.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        return SequencedBatch.of(header.putLong(RecordBatchLayout.BASE_OFFSET_POSITION, offset), 0);
    }
}
