// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import com.google.common.base.Ascii;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;

/** Keeps the response to a Produce request short, and predicts its size from the request. */
public final class ProduceResponseSize {
    /** Only so many partitions of a request get the text of their error, so that it stays short. */
    private static final int MAX_TEXTS = 20;

    private static final int TEXT_CHARACTERS = 300;

    private ProduceResponseSize() {}

    /**
     * Returns whether the response has less than 64 KiB, which holds for about 1,000 partitions.
     */
    static boolean isShort(ProduceRequestData request) {
        long bytes = 100 + 3L * MAX_TEXTS * TEXT_CHARACTERS;
        for (TopicProduceData topic : request.topicData()) {
            bytes += 8 + 3L * topic.name().length() + 40L * topic.partitionData().size();
        }
        return bytes < 1 << 16;
    }

    public static void shortenTexts(ProduceResponseData response) {
        int texts = 0;
        for (TopicProduceResponse topic : response.responses()) {
            for (PartitionProduceResponse each : topic.partitionResponses()) {
                if (each.errorMessage() != null) {
                    each.setErrorMessage(
                            ++texts > MAX_TEXTS
                                    ? null
                                    : Ascii.truncate(each.errorMessage(), TEXT_CHARACTERS, "..."));
                }
            }
        }
    }
}
