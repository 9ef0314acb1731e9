// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of writing and reading records. {@code produce} serves writes, {@code fetch}
 * serves reads, {@code forward} passes both to other brokers, and {@code trace} reports them to a
 * collector. A record passes through these classes:
 *
 * <ol>
 *   <li><b>Send.</b> The client's {@code Producer.send} adds it to a batch of its partition, which
 *       is compressed on another thread and gets a sequence number. Small batches for one broker
 *       leave together, as the {@code MessageParts} of one message. Of a backlog only the oldest
 *       batches leave, each with the later ones of its partition ({@code LingerSchedule}), which
 *       the leader then forces together ({@code more_follows}).
 *   <li><b>Receive.</b> {@code RequestMarshaller} and {@code RequestSplitter} read the records
 *       once, into direct memory that is lent until their write ({@code ReceiveBuffers}). Protobuf
 *       parses only the other fields ({@code SplitRequest}). {@code ProduceStreamHandler} passes
 *       the request to a {@code LeaderProduceSlot}.
 *   <li><b>Find.</b> {@code PartitionFinder.find} finds the {@code LeaderReplica} and its epoch
 *       (P14).
 *   <li><b>Check.</b> {@code PartitionLeader.submit} calls {@code PartitionLog.checkAsLeader},
 *       which runs {@code LeaderAppend.validate} and the {@code BatchValidator}. This happens on
 *       the event loop or a worker, outside the log's lock.
 *   <li><b>Place.</b> An appender thread takes the batch from {@code UnwrittenAppends}. {@code
 *       LeaderAppend.place} checks its sequence number ({@code ProducerStates.check}), and {@code
 *       RecordBatchLayout.stamp} puts the offset, epoch, time and a checksum into its 94-byte
 *       header. The payload does not change.
 *   <li><b>Write.</b> {@code PartitionLog.write} calls {@code Segment.append}, with one write for
 *       all small batches and one for the records of each large one. Then it updates the indexes in
 *       memory, the producers and the log end.
 *   <li><b>Force.</b> {@code LogDurability} passes small appends through {@code JournalCopies} to
 *       the {@code Journal}, whose round the appender runs after its batch. {@code GroupCommit}
 *       forces the others in their segments. After {@code LocalReplica.durableEndAdvanced}, this
 *       replica may acknowledge the record.
 *   <li><b>Replicate.</b> During the leader's fsync, {@code ReplicaFeed} sends the same bytes to
 *       each {@code ReplicaFetcher}, which calls {@code FollowerReplica.append}. Followers
 *       acknowledge after their own fsync.
 *   <li><b>Commit.</b> {@code LeaderReplica.onDurable} and {@code
 *       FollowerSubscription.acknowledged} inform the {@code LeaderState}, and {@code
 *       HighWatermark.advance} passes the record. {@code CommitWaiters} completes the request.
 *   <li><b>Read.</b> {@code SlotSender} asks a {@code LocalFetchSlot}, which reads a {@code
 *       ReadableLog}. Behind it, {@code LeaderReplica.read} gets a {@code LogSlice} from the {@code
 *       LogReader}: a position and a length in an open file. At the tail, small appends come from
 *       the {@code TailBuffer} instead, on the event loop.
 *   <li><b>Serve.</b> {@code StreamResponse} sends the same bytes after a small header. If the
 *       reader verifies them, the kernel sends them from the file ({@code ZeroCopy}, {@code
 *       FileRegions}, P26). Otherwise {@code EntrySource} verifies and copies them. Small responses
 *       become parts of one message.
 *   <li><b>Consume.</b> The client's {@code Consumer.poll} decompresses and decodes the record, and
 *       the client grants new credit.
 * </ol>
 */
package io.taffrail.broker.records;
