// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.ProducerSettings;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Failure;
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
        Connection connection,
        Outcomes outcomes,
        ProducerTurn turn,
        ProduceStreams streams,
        IdentitySource identities,
        Consumer<RecordBatchBuilder> spareBuilders,
        Consumer<Failure> onFenced) {}
