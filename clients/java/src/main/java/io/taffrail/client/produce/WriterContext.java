// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.ProducerSettings;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.RpcFailure;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.util.function.Consumer;

/**
 * Objects that all partition writers of a producer share.
 *
 * @param spareBuilders receives builders that can be used again
 * @param onFenced called if a newer instance of this producer has replaced it, or another writer
 *     uses its id
 */
record WriterContext(
        ProducerSettings settings,
        ClusterConnection connection,
        ProducerAccounting outcomes,
        ProducerExecutor turn,
        ProducerStreams streams,
        ProducerIdSource identities,
        Consumer<RecordBatchBuilder> spareBuilders,
        Consumer<RpcFailure> onFenced) {}
