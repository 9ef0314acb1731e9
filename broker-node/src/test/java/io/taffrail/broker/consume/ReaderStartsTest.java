// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Code;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.TopicReader;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePVector;

class ReaderStartsTest {
    /** Answers as a leader that does not know records_before, for the offsets 2 to 9. */
    private static CompletableFuture<ListOffsetsResponse> earlierLeader(
            ListOffsetsRequest request) {
        OffsetQuery query = request.getQueries(0);
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        if (query.hasAnchor()) {
            response.addResultsBuilder()
                    .getPositionBuilder()
                    .setOffset(query.getAnchor() == Anchor.ANCHOR_LATEST ? 10 : 2);
        } else {
            response.addResultsBuilder().getErrorBuilder().setCode(Code.INVALID_ARGUMENT_VALUE);
        }
        return CompletableFuture.completedFuture(response.build());
    }

    private static long startOfLast(int count) throws Exception {
        TopicReader.Builder reader = TopicReader.newBuilder().setTopic("t").addPartitions(0);
        reader.getStartBuilder().setLastRecords(count);
        TopicEntry topic =
                new TopicEntry(new TopicId(1, 1), "t", new TreeMap<>(), PartitionerType.MURMUR2, 1);
        ReaderStarts starts =
                new ReaderStarts(
                        ReaderTerms.of(reader.build()),
                        new TopicImage(topic, TreePVector.empty()),
                        ReaderStartsTest::earlierLeader);
        return starts.find().get().starts().get(0).position().offset();
    }

    @Test
    void countsOffsetsIfTheLeaderCannotCountRecords() throws Exception {
        assertThat(startOfLast(3)).isEqualTo(7);
        assertThat(startOfLast(9)).isEqualTo(2);
    }
}
