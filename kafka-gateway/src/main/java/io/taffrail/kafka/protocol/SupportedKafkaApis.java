// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.kafka.protocol.access.AlterQuotasHandler;
import io.taffrail.kafka.protocol.access.AlterUsersHandler;
import io.taffrail.kafka.protocol.access.CreateAclsHandler;
import io.taffrail.kafka.protocol.access.DeleteAclsHandler;
import io.taffrail.kafka.protocol.access.DescribeAclsHandler;
import io.taffrail.kafka.protocol.access.DescribeQuotasHandler;
import io.taffrail.kafka.protocol.access.DescribeUsersHandler;
import io.taffrail.kafka.protocol.admin.AlterConfigsHandler;
import io.taffrail.kafka.protocol.admin.AlterLogDirsHandler;
import io.taffrail.kafka.protocol.admin.AlterReassignmentsHandler;
import io.taffrail.kafka.protocol.admin.CreatePartitionsHandler;
import io.taffrail.kafka.protocol.admin.CreateTopicsHandler;
import io.taffrail.kafka.protocol.admin.DeleteRecordsHandler;
import io.taffrail.kafka.protocol.admin.DeleteTopicsHandler;
import io.taffrail.kafka.protocol.admin.DescribeClusterHandler;
import io.taffrail.kafka.protocol.admin.DescribeConfigsHandler;
import io.taffrail.kafka.protocol.admin.DescribeLogDirsHandler;
import io.taffrail.kafka.protocol.admin.ElectLeadersHandler;
import io.taffrail.kafka.protocol.admin.IncrementalAlterConfigsHandler;
import io.taffrail.kafka.protocol.admin.ListPartitionReassignmentsHandler;
import io.taffrail.kafka.protocol.admin.MetadataHandler;
import io.taffrail.kafka.protocol.groups.ConsumerGroupDescribeHandler;
import io.taffrail.kafka.protocol.groups.ConsumerGroupHeartbeatHandler;
import io.taffrail.kafka.protocol.groups.DeleteGroupsHandler;
import io.taffrail.kafka.protocol.groups.DescribeGroupsHandler;
import io.taffrail.kafka.protocol.groups.FindCoordinatorHandler;
import io.taffrail.kafka.protocol.groups.HeartbeatHandler;
import io.taffrail.kafka.protocol.groups.JoinGroupHandler;
import io.taffrail.kafka.protocol.groups.LeaveGroupHandler;
import io.taffrail.kafka.protocol.groups.ListGroupsHandler;
import io.taffrail.kafka.protocol.groups.OffsetCommitHandler;
import io.taffrail.kafka.protocol.groups.OffsetDeleteHandler;
import io.taffrail.kafka.protocol.groups.OffsetFetchHandler;
import io.taffrail.kafka.protocol.groups.ShareGroupHeartbeatHandler;
import io.taffrail.kafka.protocol.groups.SyncGroupHandler;
import io.taffrail.kafka.protocol.records.FetchHandler;
import io.taffrail.kafka.protocol.records.ListOffsetsHandler;
import io.taffrail.kafka.protocol.records.OffsetForLeaderEpochHandler;
import io.taffrail.kafka.protocol.records.ProduceHandler;
import io.taffrail.kafka.protocol.session.ApiVersionsHandler;
import io.taffrail.kafka.protocol.session.SaslAuthenticateHandler;
import io.taffrail.kafka.protocol.session.SaslHandshakeHandler;
import io.taffrail.kafka.protocol.session.SupportedKafkaApi;
import io.taffrail.kafka.protocol.transactions.InitProducerIdHandler;
import io.taffrail.kafka.protocol.transactions.TransactionHandlers;
import io.taffrail.kafka.protocol.transactions.TransactionListHandlers;
import io.taffrail.kafka.protocol.transactions.TxnOffsetCommitHandler;
import java.util.List;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Table of all requests that the gateway advertises, each with its last version and its handler. A
 * connection gets it through {@code GatewayServices}, so that it need not know the handlers.
 */
public final class SupportedKafkaApis {
    private SupportedKafkaApis() {}

    public static final List<SupportedKafkaApi<?>> ALL =
            List.of(
                    new SupportedKafkaApi<>(
                            ApiKeys.API_VERSIONS,
                            4,
                            ApiVersionsRequestData::new,
                            ApiVersionsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.SASL_HANDSHAKE,
                            1,
                            SaslHandshakeRequestData::new,
                            SaslHandshakeHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.SASL_AUTHENTICATE,
                            2,
                            SaslAuthenticateRequestData::new,
                            SaslAuthenticateHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.METADATA,
                            12,
                            MetadataRequestData::new,
                            MetadataHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_CLUSTER,
                            1,
                            DescribeClusterRequestData::new,
                            DescribeClusterHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.INIT_PRODUCER_ID,
                            5,
                            InitProducerIdRequestData::new,
                            InitProducerIdHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.PRODUCE, 11, ProduceRequestData::new, ProduceHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.FETCH, 12, FetchRequestData::new, FetchHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.LIST_OFFSETS,
                            7,
                            ListOffsetsRequestData::new,
                            ListOffsetsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                            4,
                            OffsetForLeaderEpochRequestData::new,
                            OffsetForLeaderEpochHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.FIND_COORDINATOR,
                            4,
                            FindCoordinatorRequestData::new,
                            FindCoordinatorHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.JOIN_GROUP,
                            9,
                            JoinGroupRequestData::new,
                            JoinGroupHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.SYNC_GROUP,
                            5,
                            SyncGroupRequestData::new,
                            SyncGroupHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.HEARTBEAT,
                            4,
                            HeartbeatRequestData::new,
                            HeartbeatHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.LEAVE_GROUP,
                            5,
                            LeaveGroupRequestData::new,
                            LeaveGroupHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.OFFSET_COMMIT,
                            9,
                            OffsetCommitRequestData::new,
                            OffsetCommitHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.OFFSET_FETCH,
                            9,
                            OffsetFetchRequestData::new,
                            OffsetFetchHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.LIST_GROUPS,
                            5,
                            ListGroupsRequestData::new,
                            ListGroupsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_GROUPS,
                            5,
                            DescribeGroupsRequestData::new,
                            DescribeGroupsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DELETE_GROUPS,
                            2,
                            DeleteGroupsRequestData::new,
                            DeleteGroupsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.CREATE_TOPICS,
                            7,
                            CreateTopicsRequestData::new,
                            CreateTopicsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DELETE_TOPICS,
                            6,
                            DeleteTopicsRequestData::new,
                            DeleteTopicsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.CREATE_PARTITIONS,
                            3,
                            CreatePartitionsRequestData::new,
                            CreatePartitionsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DELETE_RECORDS,
                            2,
                            DeleteRecordsRequestData::new,
                            DeleteRecordsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_CONFIGS,
                            4,
                            DescribeConfigsRequestData::new,
                            DescribeConfigsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                            1,
                            IncrementalAlterConfigsRequestData::new,
                            IncrementalAlterConfigsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ALTER_CONFIGS,
                            2,
                            AlterConfigsRequestData::new,
                            AlterConfigsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_LOG_DIRS,
                            4,
                            DescribeLogDirsRequestData::new,
                            DescribeLogDirsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.OFFSET_DELETE,
                            0,
                            OffsetDeleteRequestData::new,
                            OffsetDeleteHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                            0,
                            ListPartitionReassignmentsRequestData::new,
                            ListPartitionReassignmentsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_ACLS,
                            3,
                            DescribeAclsRequestData::new,
                            DescribeAclsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.CREATE_ACLS,
                            3,
                            CreateAclsRequestData::new,
                            CreateAclsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DELETE_ACLS,
                            3,
                            DeleteAclsRequestData::new,
                            DeleteAclsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
                            0,
                            DescribeUserScramCredentialsRequestData::new,
                            DescribeUsersHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                            0,
                            AlterUserScramCredentialsRequestData::new,
                            AlterUsersHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                            1,
                            DescribeClientQuotasRequestData::new,
                            DescribeQuotasHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ALTER_CLIENT_QUOTAS,
                            1,
                            AlterClientQuotasRequestData::new,
                            AlterQuotasHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
                            0,
                            AlterPartitionReassignmentsRequestData::new,
                            AlterReassignmentsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ALTER_REPLICA_LOG_DIRS,
                            2,
                            AlterReplicaLogDirsRequestData::new,
                            AlterLogDirsHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ELECT_LEADERS,
                            2,
                            ElectLeadersRequestData::new,
                            ElectLeadersHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                            1,
                            ConsumerGroupHeartbeatRequestData::new,
                            ConsumerGroupHeartbeatHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.CONSUMER_GROUP_DESCRIBE,
                            1,
                            ConsumerGroupDescribeRequestData::new,
                            ConsumerGroupDescribeHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.ADD_PARTITIONS_TO_TXN,
                            3,
                            AddPartitionsToTxnRequestData::new,
                            TransactionHandlers::addPartitions),
                    new SupportedKafkaApi<>(
                            ApiKeys.ADD_OFFSETS_TO_TXN,
                            3,
                            AddOffsetsToTxnRequestData::new,
                            TransactionHandlers::addOffsets),
                    new SupportedKafkaApi<>(
                            ApiKeys.END_TXN, 3, EndTxnRequestData::new, TransactionHandlers::end),
                    new SupportedKafkaApi<>(
                            ApiKeys.TXN_OFFSET_COMMIT,
                            3,
                            TxnOffsetCommitRequestData::new,
                            TxnOffsetCommitHandler::answer),
                    new SupportedKafkaApi<>(
                            ApiKeys.LIST_TRANSACTIONS,
                            1,
                            ListTransactionsRequestData::new,
                            TransactionListHandlers::list),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_TRANSACTIONS,
                            0,
                            DescribeTransactionsRequestData::new,
                            TransactionListHandlers::describe),
                    new SupportedKafkaApi<>(
                            ApiKeys.DESCRIBE_PRODUCERS,
                            0,
                            DescribeProducersRequestData::new,
                            TransactionListHandlers::producers),
                    new SupportedKafkaApi<>(
                            ApiKeys.SHARE_GROUP_HEARTBEAT,
                            1,
                            ShareGroupHeartbeatRequestData::new,
                            ShareGroupHeartbeatHandler::answer));
}
