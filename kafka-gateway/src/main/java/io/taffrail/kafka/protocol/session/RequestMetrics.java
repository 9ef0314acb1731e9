// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddOffsetsToTxnResponse;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsResponse;
import org.apache.kafka.common.requests.AlterReplicaLogDirsResponse;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.ConsumerGroupDescribeResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.CreatePartitionsResponse;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DeleteGroupsResponse;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.common.requests.DeleteTopicsResponse;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.apache.kafka.common.requests.DescribeProducersResponse;
import org.apache.kafka.common.requests.DescribeTransactionsResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.common.requests.ElectLeadersResponse;
import org.apache.kafka.common.requests.EndTxnResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.ListPartitionReassignmentsResponse;
import org.apache.kafka.common.requests.ListTransactionsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetDeleteResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.apache.kafka.common.requests.ShareGroupHeartbeatResponse;
import org.apache.kafka.common.requests.SyncGroupResponse;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/**
 * Counters of requests and of the errors in their responses. No label has a client's text.
 * Thread-safe.
 */
public final class RequestMetrics {
    private static final short FIRST_LOG_DIRS_VERSION_WITH_ERROR = 3;

    private final MeterRegistry registry;
    private final Map<ApiKeys, Counter> requests = new EnumMap<>(ApiKeys.class);

    public RequestMetrics(MeterRegistry registry, List<SupportedKafkaApi<?>> apis) {
        this.registry = registry;
        for (SupportedKafkaApi<?> api : apis) {
            requests.put(
                    api.key(),
                    Counter.builder("taffrail.kafka.requests")
                            .description("Requests of Kafka's clients")
                            .tag("request", api.key().name)
                            .register(registry));
        }
    }

    void onRequest(ApiKeys key) {
        requests.get(key).increment();
    }

    void onResponse(ApiKeys key, short version, ApiMessage response) {
        withErrorCounts(key, version, response)
                .errorCounts()
                .forEach((error, count) -> {
                    if (error != Errors.NONE) {
                        Counter.builder("taffrail.kafka.errors")
                                .description(
                                        "Errors for Kafka's clients, counted for each partition, topic or group of a request")
                                .tags("request", key.name, "error", error.name())
                                .register(registry)
                                .increment(count);
                    }
                });
    }

    /**
     * Returns Kafka's wrapper of a response. Its only general factory is the parser, which needs
     * the response as bytes.
     */
    private static AbstractResponse withErrorCounts(
            ApiKeys key, short version, ApiMessage response) {
        return switch (key) {
            case API_VERSIONS -> new ApiVersionsResponse((ApiVersionsResponseData) response);
            case SASL_HANDSHAKE -> new SaslHandshakeResponse((SaslHandshakeResponseData) response);
            case SASL_AUTHENTICATE ->
                    new SaslAuthenticateResponse((SaslAuthenticateResponseData) response);
            case METADATA -> new MetadataResponse((MetadataResponseData) response, version);
            case DESCRIBE_CLUSTER ->
                    new DescribeClusterResponse((DescribeClusterResponseData) response);
            case INIT_PRODUCER_ID ->
                    new InitProducerIdResponse((InitProducerIdResponseData) response);
            case PRODUCE -> new ProduceResponse((ProduceResponseData) response);
            case FETCH -> FetchResponse.of((FetchResponseData) response);
            case LIST_OFFSETS -> new ListOffsetsResponse((ListOffsetsResponseData) response);
            case OFFSET_FOR_LEADER_EPOCH ->
                    new OffsetsForLeaderEpochResponse((OffsetForLeaderEpochResponseData) response);
            case FIND_COORDINATOR ->
                    new FindCoordinatorResponse((FindCoordinatorResponseData) response);
            case JOIN_GROUP -> new JoinGroupResponse((JoinGroupResponseData) response, version);
            case SYNC_GROUP -> new SyncGroupResponse((SyncGroupResponseData) response);
            case HEARTBEAT -> new HeartbeatResponse((HeartbeatResponseData) response);
            case LEAVE_GROUP -> new LeaveGroupResponse((LeaveGroupResponseData) response);
            case OFFSET_COMMIT -> new OffsetCommitResponse((OffsetCommitResponseData) response);
            case OFFSET_FETCH ->
                    new OffsetFetchResponse((OffsetFetchResponseData) response, version);
            case LIST_GROUPS -> new ListGroupsResponse((ListGroupsResponseData) response);
            case DESCRIBE_GROUPS ->
                    new DescribeGroupsResponse((DescribeGroupsResponseData) response);
            case DELETE_GROUPS -> new DeleteGroupsResponse((DeleteGroupsResponseData) response);
            case CREATE_TOPICS -> new CreateTopicsResponse((CreateTopicsResponseData) response);
            case DELETE_TOPICS -> new DeleteTopicsResponse((DeleteTopicsResponseData) response);
            case CREATE_PARTITIONS ->
                    new CreatePartitionsResponse((CreatePartitionsResponseData) response);
            case DELETE_RECORDS -> new DeleteRecordsResponse((DeleteRecordsResponseData) response);
            case DESCRIBE_CONFIGS ->
                    new DescribeConfigsResponse((DescribeConfigsResponseData) response);
            case INCREMENTAL_ALTER_CONFIGS ->
                    new IncrementalAlterConfigsResponse(
                            (IncrementalAlterConfigsResponseData) response);
            case ALTER_CONFIGS -> new AlterConfigsResponse((AlterConfigsResponseData) response);
            case DESCRIBE_LOG_DIRS -> logDirs((DescribeLogDirsResponseData) response, version);
            case OFFSET_DELETE -> new OffsetDeleteResponse((OffsetDeleteResponseData) response);
            case LIST_PARTITION_REASSIGNMENTS ->
                    new ListPartitionReassignmentsResponse(
                            (ListPartitionReassignmentsResponseData) response);
            case DESCRIBE_ACLS ->
                    new DescribeAclsResponse((DescribeAclsResponseData) response, version);
            case CREATE_ACLS -> new CreateAclsResponse((CreateAclsResponseData) response);
            case DELETE_ACLS -> new DeleteAclsResponse((DeleteAclsResponseData) response, version);
            case DESCRIBE_USER_SCRAM_CREDENTIALS ->
                    new DescribeUserScramCredentialsResponse(
                            (DescribeUserScramCredentialsResponseData) response);
            case ALTER_USER_SCRAM_CREDENTIALS ->
                    new AlterUserScramCredentialsResponse(
                            (AlterUserScramCredentialsResponseData) response);
            case DESCRIBE_CLIENT_QUOTAS ->
                    new DescribeClientQuotasResponse((DescribeClientQuotasResponseData) response);
            case ALTER_CLIENT_QUOTAS ->
                    new AlterClientQuotasResponse((AlterClientQuotasResponseData) response);
            case ALTER_PARTITION_REASSIGNMENTS ->
                    new AlterPartitionReassignmentsResponse(
                            (AlterPartitionReassignmentsResponseData) response);
            case ALTER_REPLICA_LOG_DIRS ->
                    new AlterReplicaLogDirsResponse((AlterReplicaLogDirsResponseData) response);
            case ELECT_LEADERS -> new ElectLeadersResponse((ElectLeadersResponseData) response);
            case CONSUMER_GROUP_HEARTBEAT ->
                    new ConsumerGroupHeartbeatResponse(
                            (ConsumerGroupHeartbeatResponseData) response);
            case CONSUMER_GROUP_DESCRIBE ->
                    new ConsumerGroupDescribeResponse((ConsumerGroupDescribeResponseData) response);
            case ADD_PARTITIONS_TO_TXN ->
                    new AddPartitionsToTxnResponse((AddPartitionsToTxnResponseData) response);
            case ADD_OFFSETS_TO_TXN ->
                    new AddOffsetsToTxnResponse((AddOffsetsToTxnResponseData) response);
            case END_TXN -> new EndTxnResponse((EndTxnResponseData) response);
            case TXN_OFFSET_COMMIT ->
                    new TxnOffsetCommitResponse((TxnOffsetCommitResponseData) response);
            case LIST_TRANSACTIONS ->
                    new ListTransactionsResponse((ListTransactionsResponseData) response);
            case DESCRIBE_TRANSACTIONS ->
                    new DescribeTransactionsResponse((DescribeTransactionsResponseData) response);
            case DESCRIBE_PRODUCERS ->
                    new DescribeProducersResponse((DescribeProducersResponseData) response);
            case SHARE_GROUP_HEARTBEAT ->
                    new ShareGroupHeartbeatResponse((ShareGroupHeartbeatResponseData) response);
            default -> throw new IllegalArgumentException("the gateway does not answer " + key);
        };
    }

    /** Leaves out the error of the whole response where the client does not get it. */
    private static AbstractResponse logDirs(DescribeLogDirsResponseData response, short version) {
        return new DescribeLogDirsResponse(
                version >= FIRST_LOG_DIRS_VERSION_WITH_ERROR
                        ? response
                        : new DescribeLogDirsResponseData().setResults(response.results()));
    }
}
