// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** ApiVersions: the requests and versions that the gateway supports. */
public final class ApiVersionsHandler {
    /** Kafka whose requests are closest to ours. Consoles choose their requests by it. */
    public static final String KAFKA_VERSION = "3.7-IV4";

    /** Level of the feature metadata.version for {@link #KAFKA_VERSION}. */
    private static final short METADATA_LEVEL = 19;

    private static final short FIRST_VERSION_WITH_FEATURES = 3;
    private static final String FEATURE = "metadata.version";

    private ApiVersionsHandler() {}

    public static CompletableFuture<ApiVersionsResponseData> answer(
            ApiVersionsRequestData request, KafkaCall call) {
        call.session.software = request.clientSoftwareName();
        ApiVersionsResponseData response = supported(call);
        if (call.version() >= FIRST_VERSION_WITH_FEATURES) {
            short level = METADATA_LEVEL;
            response.supportedFeatures()
                    .add(
                            new SupportedFeatureKey()
                                    .setName(FEATURE)
                                    .setMinVersion(level)
                                    .setMaxVersion(level));
            response.setFinalizedFeaturesEpoch(0)
                    .finalizedFeatures()
                    .add(
                            new FinalizedFeatureKey()
                                    .setName(FEATURE)
                                    .setMinVersionLevel(level)
                                    .setMaxVersionLevel(level));
        }
        return CompletableFuture.completedFuture(response);
    }

    /** Answers a version that is too new. The client asks again with one of the list. */
    static CompletableFuture<ApiVersionsResponseData> refuse(KafkaCall call) {
        return CompletableFuture.completedFuture(
                supported(call).setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
    }

    private static ApiVersionsResponseData supported(KafkaCall call) {
        ApiVersionsResponseData response = new ApiVersionsResponseData();
        for (SupportedKafkaApi<?> api : call.session.services.apis()) {
            // librdkafka does not compress unless Produce begins at 0. Kafka claims that too
            // (KAFKA-18659).
            short first = api.key() == ApiKeys.PRODUCE ? 0 : api.key().oldestVersion();
            response.apiKeys()
                    .add(
                            new ApiVersion()
                                    .setApiKey(api.key().id)
                                    .setMinVersion(first)
                                    .setMaxVersion((short) api.lastVersion()));
        }
        return response;
    }
}
